package country

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/oschwald/maxminddb-golang/v2"

	"github.com/atoll-mesh/atoll/geo/place"
)

// nestedCountries and nestedLocation are the schema of MaxMind, which DB-IP follows. They are decoded apart, because the library stops at
// the first field of another type.
type nestedCountries struct {
	Country    countryRecord `maxminddb:"country"`
	Registered countryRecord `maxminddb:"registered_country"`
}

type nestedLocation struct {
	Location struct {
		Latitude  any `maxminddb:"latitude"`
		Longitude any `maxminddb:"longitude"`
	} `maxminddb:"location"`
}

type countryRecord struct {
	Code any `maxminddb:"iso_code"`
}

// flatRecord is the schema of IPinfo and ip-location-db. IPinfo has changed its types over the years: country is a code or a name, and
// coordinates are numbers or strings.
type flatRecord struct {
	Code      any `maxminddb:"country_code"`
	Country   any `maxminddb:"country"`
	Latitude  any `maxminddb:"latitude"`
	Longitude any `maxminddb:"longitude"`
	Lat       any `maxminddb:"lat"`
	Lng       any `maxminddb:"lng"`
}

// decodePlace decodes a network's record in either schema.
func decodePlace(network maxminddb.Result) (Place, error) {
	var countries nestedCountries
	var nested nestedLocation
	if err := cmp.Or(decode(network, &countries), decode(network, &nested)); err != nil {
		return Place{}, err
	}
	p := Place{Country: countryCode(countries.Country.Code, countries.Registered.Code)}
	p.Location, p.Located = location(nested.Location.Latitude, nested.Location.Longitude)
	if p.Located && p.Country != "" {
		return p, nil
	}
	var flat flatRecord
	if err := decode(network, &flat); err != nil {
		return Place{}, err
	}
	p.Country = countryCode(flat.Code, flat.Country, p.Country)
	if !p.Located {
		p.Location, p.Located = location(flat.Latitude, flat.Longitude)
	}
	if !p.Located {
		p.Location, p.Located = location(flat.Lat, flat.Lng)
	}
	return p, nil
}

// decode treats a record of another schema as empty.
func decode(network maxminddb.Result, into any) error {
	err := network.Decode(into)
	if _, mismatch := errors.AsType[maxminddb.UnmarshalTypeError](err); mismatch {
		return nil
	}
	return err
}

// countryCode returns the first value that has the form of an ISO 3166-1 code.
func countryCode(values ...any) string {
	for _, value := range values {
		code, _ := value.(string)
		code = strings.ToUpper(code)
		if len(code) == 2 && isUpper(code[0]) && isUpper(code[1]) {
			return strings.Clone(code)
		}
	}
	return ""
}

// location rounds coordinates to whole degrees. Converters write 0, 0 for a network without any.
func location(latitude, longitude any) (place.Location, bool) {
	lat, lon := degrees(latitude), degrees(longitude)
	if math.Abs(lat) <= 90 && math.Abs(lon) <= 180 && (lat != 0 || lon != 0) {
		return place.Location{Lat: math.Round(lat), Lon: math.Round(lon)}, true
	}
	return place.Location{}, false
}

// degrees returns NaN for a value that is not a number.
func degrees(value any) float64 {
	switch v := value.(type) {
	case float64:
		return v
	case float32:
		return float64(v)
	case int32:
		return float64(v)
	case uint64:
		return float64(v)
	case string:
		if number, err := strconv.ParseFloat(v, 64); err == nil {
			return number
		}
	}
	return math.NaN()
}

func isUpper(c byte) bool { return 'A' <= c && c <= 'Z' }
