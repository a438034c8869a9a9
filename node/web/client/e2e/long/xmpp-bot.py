"""A slixmpp bot: xmpp-bot.py PORT JID PASSWORD ROOM NICK. It prints what it sees, one line each, and repeats what it is told."""
import asyncio
import ssl
import sys

import slixmpp


class Bot(slixmpp.ClientXMPP):
    def __init__(self, jid: str, password: str, room: str, nick: str) -> None:
        super().__init__(jid, password)
        self.room, self.nick = slixmpp.JID(room), nick
        self.ssl_context.check_hostname = False
        self.ssl_context.verify_mode = ssl.CERT_NONE  # the node's certificate is self-signed
        self.register_plugin("xep_0045")
        self.add_event_handler("session_start", self.start)
        self.add_event_handler("groupchat_presence", self.on_presence)
        self.add_event_handler("message", self.on_message)

    async def start(self, _: object) -> None:
        await self.get_roster()
        self.send_presence()
        await self.plugin["xep_0045"].join_muc_wait(self.room, self.nick, maxstanzas=20)
        print("joined", flush=True)

    def on_presence(self, presence: slixmpp.Presence) -> None:
        print(presence["type"], presence["from"].resource, *sorted(presence["muc"]["status_codes"]), flush=True)

    def on_message(self, message: slixmpp.Message) -> None:
        sender, body = message["from"], message["body"]
        print(f"{message['type']} {sender.resource}: {body}", flush=True)
        if body.startswith("echo ") and sender.resource != self.nick:
            to = self.room if message["type"] == "groupchat" else sender
            self.send_message(mto=to, mbody=body.removeprefix("echo "), mtype=message["type"])


Bot(*sys.argv[2:]).connect(("127.0.0.1", int(sys.argv[1])))
asyncio.get_event_loop().run_forever()
