package login

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// TestSessionTokensOfTheFirstRelease were written by the code of 7d28bdc at the time at which a synctest bubble begins. Never regenerate them.
func TestSessionTokensOfTheFirstRelease(t *testing.T) {
	const account = "ann teachers SCRAM-SHA-1$10000:gu4ro0NITj4JSXk+GDx3oA==$wD6tOnpGGOo3pICEcHdEqWNdPGc=:82Qy01pOuAzI+cpCipFenxEVVjc= SCRAM-SHA-256$10000:jdwAVK1KYLcOLxezqRjT3Q==$Z1CQwA/fD6P1xA+WHP/g51+6LKGmanP1q2YbJwzU67A=:L0lHJmUMeYEWbEBDDF3s6kLrVChTcU3VunbHoiAfV0o= Ann"
	tokens := map[string]string{
		"Ann":  "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJhdWQiOiJtZWV0LmV4YW1wbGUub3JnIiwiY29udGV4dCI6eyJ1c2VyIjp7ImlkIjoiYW5uIiwibmFtZSI6IkFubiJ9fSwiZXhwIjo5NDY3NzEyMDAsImlhdCI6OTQ2Njg0ODAwLCJpc3MiOiJhdG9sbCIsInBlcnNvbiI6eyJtZXRob2QiOiJhY2NvdW50IiwiaWQiOiJhbm4iLCJuYW1lIjoiQW5uIiwiZ3JvdXBzIjpbInRlYWNoZXJzIl0sInNhbHQiOiI4MmVlMmJhMzQzNDg0ZTNlMDk0OTc5M2UxODNjNzdhMCIsInNpbmNlIjo5NDY2ODQ4MDB9LCJyb29tIjoiKiIsInN1YiI6IioifQ.OlZkUtUUWHL5nz-aMmqS5Yp7ZwnnysMuaunMeXcUim4",
		"Bob":  "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJhdWQiOiJtZWV0LmV4YW1wbGUub3JnIiwiY29udGV4dCI6eyJ1c2VyIjp7ImVtYWlsIjoiYm9iQGV4YW1wbGUub3JnIiwiaWQiOiJpZDoxMjM0IiwibmFtZSI6IkJvYiJ9fSwiZXhwIjo5NDY3NzEyMDAsImlhdCI6OTQ2Njg0ODAwLCJpc3MiOiJhdG9sbCIsInBlcnNvbiI6eyJtZXRob2QiOiJvcGVuaWQiLCJpZCI6ImlkOjEyMzQiLCJuYW1lIjoiQm9iIiwiZW1haWwiOiJib2JAZXhhbXBsZS5vcmciLCJncm91cHMiOlsidGVhY2hlcnMiXSwic2luY2UiOjk0NjY4NDgwMH0sInJvb20iOiIqIiwic3ViIjoiKiJ9.2dZghaa-2LVjKn6N_L9U7uMWG7_KjxEtNIUrU6cli9A",
		"Carl": "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJhdWQiOiJtZWV0LmV4YW1wbGUub3JnIiwiY29udGV4dCI6eyJ1c2VyIjp7ImlkIjoiY2FybCIsIm5hbWUiOiJDYXJsIn19LCJleHAiOjk0Njc3MTIwMCwiaWF0Ijo5NDY2ODQ4MDAsImlzcyI6ImF0b2xsIiwicGVyc29uIjp7Im1ldGhvZCI6ImRpcmVjdG9yeSIsImlkIjoiY2FybCIsIm5hbWUiOiJDYXJsIiwiZ3JvdXBzIjpbInRlYWNoZXJzIl0sInNpbmNlIjo5NDY2ODQ4MDB9LCJyb29tIjoiKiIsInN1YiI6IioifQ.ceucKAH3J9Vr2ofVVnQgkChNIyEW6sXRCzg0oJNwhPY",
	}
	synctest.Test(t, func(t *testing.T) {
		d := newDeployment(t)
		d.sessions.Keys = identity.FixedKeys(make([]byte, 32))
		d.write("accounts", account)
		d.load(`login:
  accounts: /etc/atoll/accounts
  openid: {name: id, issuer: 'https://id.example.org', client-id: a}
  directory: {servers: 'ldap://localhost', base: dc=example}
  tokens: {issuer: atoll, secret-file: /etc/atoll/token-secret}
  rooms: {enter: teachers}
`)
		time.Sleep(23 * time.Hour)
		for want, token := range tokens {
			person, ok := d.VerifySessionToken(token)
			if name, _ := d.SessionToken(person); !ok || name != want || d.may(token, "x") != everything {
				t.Errorf("%s: redeemed %v as %q, may %q", want, ok, name, d.may(token, "x"))
			}
		}
	})
}
