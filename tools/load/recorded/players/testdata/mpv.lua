-- Prints the frame rate, size and length that mpv states, and the time of the last frame. Needs --keep-open.
local stated
mp.register_event('file-loaded', function()
  local track = mp.get_property_native('current-tracks/video')
  stated = string.format('%f %d %d %f', track['demux-fps'] or 0, track['demux-w'], track['demux-h'], mp.get_property_number('duration'))
end)
mp.observe_property('eof-reached', 'bool', function(_, ended)
  if ended then
    print('facts: ' .. stated .. ' ' .. mp.get_property_number('time-pos'))
    mp.command('quit')
  end
end)
