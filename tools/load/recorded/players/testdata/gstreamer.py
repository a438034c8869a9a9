"""gstreamer.py JOB: asks the discoverer about a file, converts it to the size and rate found, and seeks in it. See job in programs_test.go."""
import json
import sys

import gi

gi.require_version('Gst', '1.0')
gi.require_version('GstPbutils', '1.0')
from gi.repository import Gst, GstPbutils

Gst.init(None)
job = json.loads(sys.argv[1])


def wait(pipeline, kind):
    message = pipeline.get_bus().timed_pop_filtered(Gst.CLOCK_TIME_NONE, kind | Gst.MessageType.ERROR)
    if message.type == Gst.MessageType.ERROR:
        sys.exit(str(message.parse_error()))


info = GstPbutils.Discoverer.new(120 * Gst.SECOND).discover_uri(job['source'])
video, = info.get_video_streams()
width, height, frames, per = video.get_width(), video.get_height(), video.get_framerate_num(), video.get_framerate_denom()

pipeline = Gst.parse_launch(
    f'uridecodebin uri={job["source"]} name=file matroskamux name=out ! filesink location={job["converted"]} '
    f'file. ! video/x-raw ! queue ! videoconvert ! videoscale ! videorate ! '
    f'video/x-raw,width={width},height={height},pixel-aspect-ratio=1/1,framerate={frames}/{per} ! x264enc speed-preset=ultrafast tune=zerolatency ! out. '
    f'file. ! audio/x-raw ! queue max-size-time=0 max-size-buffers=0 ! audioconvert ! audio/x-raw,format=S16LE ! out.')
pipeline.set_state(Gst.State.PLAYING)
wait(pipeline, Gst.MessageType.EOS)
pipeline.set_state(Gst.State.NULL)

player = Gst.parse_launch(f'playbin uri={job["source"]} video-sink=fakesink audio-sink=fakesink')
player.set_state(Gst.State.PAUSED)
wait(player, Gst.MessageType.ASYNC_DONE)
for seconds, shot in zip(job['seeks'], job['shots']):
    player.seek_simple(Gst.Format.TIME, Gst.SeekFlags.FLUSH | Gst.SeekFlags.ACCURATE, int(seconds * Gst.SECOND))
    wait(player, Gst.MessageType.ASYNC_DONE)
    sample = player.emit('convert-sample', Gst.Caps.from_string('image/png,pixel-aspect-ratio=1/1'))
    if sample:
        with open(shot, 'wb') as file:
            file.write(sample.get_buffer().extract_dup(0, sample.get_buffer().get_size()))
player.set_state(Gst.State.NULL)

print(json.dumps({'rate': frames / per, 'width': width, 'height': height, 'length': info.get_duration() / Gst.SECOND}))
