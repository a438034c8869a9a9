<iq xmlns="jabber:client" from="room1@conference.meet.test/focus" to="05cf9031-583b-4a2e-9d5b-0b8e0c7d1a11@meet.test/28ecae8c" type="set" id="id2">
<jingle xmlns="urn:xmpp:jingle:1" action="session-initiate" initiator="room1@conference.meet.test/focus" sid="id1">
<content xmlns="urn:xmpp:jingle:1" creator="initiator" name="audio" senders="both">
<description xmlns="urn:xmpp:jingle:apps:rtp:1" media="audio">
<payload-type xmlns="urn:xmpp:jingle:apps:rtp:1" id="111" name="opus" clockrate="48000" channels="2">
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="nack"/>
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="transport-cc"/>
<parameter xmlns="urn:xmpp:jingle:apps:rtp:1" name="minptime" value="10"/>
<parameter xmlns="urn:xmpp:jingle:apps:rtp:1" name="useinbandfec" value="1"/>
<parameter xmlns="urn:xmpp:jingle:apps:rtp:1" name="usedtx" value="1"/></payload-type>
<rtp-hdrext xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0" id="1" uri="urn:ietf:params:rtp-hdrext:ssrc-audio-level"/>
<rtp-hdrext xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0" id="5" uri="http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01"/>
<source xmlns="urn:xmpp:jingle:apps:rtp:ssma:0" name="jvb-a0" ssrc="1001">
<parameter xmlns="urn:xmpp:jingle:apps:rtp:ssma:0" name="msid" value="mixedmslabel mixedlabelaudio0"/>
<ssrc-info xmlns="http://jitsi.org/jitmeet" owner="jvb"/></source>
<extmap-allow-mixed xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0"/>
<rtcp-mux xmlns="urn:xmpp:jingle:apps:rtp:1"/></description>
<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1" ufrag="Kq3w" pwd="9Zk3aQbTnP6yUe1rXs8dLm2v">
<fingerprint xmlns="urn:xmpp:jingle:apps:dtls:0" hash="sha-256" setup="actpass">A9:3C:1F:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC</fingerprint>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c0" component="1" foundation="1" generation="0" network="0" priority="2130706431" protocol="udp" ip="192.0.2.1" port="10000" type="host"/>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c1" component="1" foundation="2" generation="0" network="0" priority="1694498815" protocol="udp" ip="2001:db8::1" port="10000" type="srflx" rel-addr="10.0.0.1" rel-port="10000"/></transport></content>
<content xmlns="urn:xmpp:jingle:1" creator="initiator" name="video" senders="both">
<description xmlns="urn:xmpp:jingle:apps:rtp:1" media="video">
<payload-type xmlns="urn:xmpp:jingle:apps:rtp:1" id="100" name="VP8" clockrate="90000">
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="ccm" subtype="fir"/>
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="nack"/>
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="nack" subtype="pli"/>
<rtcp-fb xmlns="urn:xmpp:jingle:apps:rtp:rtcp-fb:0" type="transport-cc"/></payload-type>
<payload-type xmlns="urn:xmpp:jingle:apps:rtp:1" id="96" name="rtx" clockrate="90000">
<parameter xmlns="urn:xmpp:jingle:apps:rtp:1" name="apt" value="100"/></payload-type>
<rtp-hdrext xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0" id="3" uri="http://www.webrtc.org/experiments/rtp-hdrext/abs-send-time"/>
<rtp-hdrext xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0" id="5" uri="http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01"/>
<source xmlns="urn:xmpp:jingle:apps:rtp:ssma:0" name="jvb-v0" ssrc="1002">
<parameter xmlns="urn:xmpp:jingle:apps:rtp:ssma:0" name="msid" value="mixedmslabel mixedlabelvideo0"/>
<ssrc-info xmlns="http://jitsi.org/jitmeet" owner="jvb"/></source>
<extmap-allow-mixed xmlns="urn:xmpp:jingle:apps:rtp:rtp-hdrext:0"/>
<rtcp-mux xmlns="urn:xmpp:jingle:apps:rtp:1"/></description>
<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1" ufrag="Kq3w" pwd="9Zk3aQbTnP6yUe1rXs8dLm2v">
<fingerprint xmlns="urn:xmpp:jingle:apps:dtls:0" hash="sha-256" setup="actpass">A9:3C:1F:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC</fingerprint>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c0" component="1" foundation="1" generation="0" network="0" priority="2130706431" protocol="udp" ip="192.0.2.1" port="10000" type="host"/>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c1" component="1" foundation="2" generation="0" network="0" priority="1694498815" protocol="udp" ip="2001:db8::1" port="10000" type="srflx" rel-addr="10.0.0.1" rel-port="10000"/></transport></content>
<content xmlns="urn:xmpp:jingle:1" creator="initiator" name="data" senders="both">
<description xmlns="urn:xmpp:jingle:apps:rtp:1" media="application"/>
<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1" ufrag="Kq3w" pwd="9Zk3aQbTnP6yUe1rXs8dLm2v">
<fingerprint xmlns="urn:xmpp:jingle:apps:dtls:0" hash="sha-256" setup="actpass">A9:3C:1F:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC</fingerprint>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c0" component="1" foundation="1" generation="0" network="0" priority="2130706431" protocol="udp" ip="192.0.2.1" port="10000" type="host"/>
<candidate xmlns="urn:xmpp:jingle:transports:ice-udp:1" id="c1" component="1" foundation="2" generation="0" network="0" priority="1694498815" protocol="udp" ip="2001:db8::1" port="10000" type="srflx" rel-addr="10.0.0.1" rel-port="10000"/>
<sctpmap xmlns="urn:xmpp:jingle:transports:dtls-sctp:1" number="5000" protocol="webrtc-datachannel" streams="1024"/></transport></content>
<group xmlns="urn:xmpp:jingle:apps:grouping:0" semantics="BUNDLE">
<content xmlns="urn:xmpp:jingle:apps:grouping:0" name="audio"/>
<content xmlns="urn:xmpp:jingle:apps:grouping:0" name="video"/>
<content xmlns="urn:xmpp:jingle:apps:grouping:0" name="data"/></group>
<bridge-session xmlns="http://jitsi.org/protocol/focus" id="b1" region="eu"/></jingle></iq>
