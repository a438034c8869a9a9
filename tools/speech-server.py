#!/usr/bin/python3
"""Serves OpenAI's transcription API on loopback with Debian's pocketsphinx, for tests of automatic captions.

It recognises English only, one request at a time, and prints its URL when it is ready.
"""
import argparse
import email
import io
import json
import threading
import wave
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from pocketsphinx import Decoder

MODEL = "/usr/share/pocketsphinx/model/en-us/"
PATH = "/v1/audio/transcriptions"

config = Decoder.default_config()
for option, value in {"-hmm": MODEL + "en-us", "-lm": MODEL + "en-us.lm.bin", "-dict": MODEL + "cmudict-en-us.dict", "-logfn": "/dev/null"}.items():
    config.set_string(option, value)
decoder, busy = Decoder(config), threading.Lock()


def recognise(wav):
    with wave.open(io.BytesIO(wav)) as audio:
        if (audio.getframerate(), audio.getnchannels(), audio.getsampwidth()) != (16000, 1, 2):
            raise ValueError("want 16 kHz, mono, 16 bits")
        samples = audio.readframes(audio.getnframes())
    with busy:
        decoder.start_utt()
        decoder.process_raw(samples, False, True)
        decoder.end_utt()
        return decoder.hyp().hypstr if decoder.hyp() else ""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path != PATH:
            return self.answer(404, {"error": "not found"})
        try:
            form = email.message_from_bytes(b"Content-Type: " + self.headers["Content-Type"].encode() + b"\r\n\r\n" + body)
            fields = {part.get_param("name", header="content-disposition"): part.get_payload(decode=True) for part in form.get_payload()}
            text = recognise(fields["file"])
        except (AttributeError, EOFError, KeyError, ValueError, wave.Error) as error:
            return self.answer(400, {"error": repr(error)})
        self.answer(200, {"text": text})

    def answer(self, status, content):
        body = json.dumps(content).encode()
        try:
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except ConnectionError:  # the node has given up
            self.close_connection = True

    def log_message(self, *_):
        pass


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--port", type=int, default=0, help="default: any free one")
server = ThreadingHTTPServer(("127.0.0.1", parser.parse_args().port), Handler)
print(f"http://127.0.0.1:{server.server_port}{PATH}", flush=True)
server.serve_forever()
