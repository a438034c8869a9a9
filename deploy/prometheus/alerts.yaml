# Alert rules for Atoll. Severity "page" needs attention now, "ticket" within a day. alerts_test.yaml tests the rules.
groups:
  - name: atoll
    rules:
      - alert: AtollNodeDown
        expr: up{job="atoll"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Its participants have moved to other nodes or are waiting for it. Check the service log, then the machine.
      - alert: AtollWithoutMedia
        expr: atoll_participants_without_media{job="atoll"} > 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} participants at {{ $labels.instance }} have no audio or video"
          description: The --media port must accept UDP from everywhere, and the node must advertise an address that clients can reach. Run atoll doctor on the node to find the cause.
      - alert: AtollClientsLose
        expr: sum without (direction) (rate(atoll_client_lost_packets_total{job="atoll"}[5m])) > 0.05 * sum without (direction) (rate(atoll_client_packets_total{job="atoll"}[5m]))
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: More than 5 % of the packets between {{ $labels.instance }} and its clients are lost
          description: On a busy node, one client with a bad connection cannot cause this. Check the node's network interface, its provider and the kernel's receive buffers.
      - alert: AtollClusterInParts
        expr: min(atoll_cluster_members{job="atoll",state="alive"}) < count(up{job="atoll"} == 1)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: The cluster is partitioned, and one node sees only {{ $value }} nodes alive
          description: Some running nodes cannot reach each other. Ports 7946 (TCP, UDP) and 7947 (UDP) must be open between all nodes, and all nodes need the same secret and a correct clock.
      - alert: AtollMemberDead
        expr: max(atoll_cluster_members{job="atoll",state="dead"}) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} nodes disappeared without leaving the cluster"
          description: Restart them. After ten minutes the cluster forgets a dead node, and this alert resolves even if the node is still down.
      - alert: AtollLinkDown
        expr: atoll_link_up{job="atoll"} == 0 and on (peer) label_replace(atoll_node_info{job="atoll"}, "peer", "$1", "node", "(.*)")
        for: 1m
        labels: {severity: page}
        annotations:
          summary: The link from {{ $labels.instance }} to {{ $labels.region }} {{ $labels.peer }} is down
          description: Both nodes are running. Media is relayed through a third node in the meantime. Port 7947 (UDP) must be open in both directions.
      - alert: AtollLinkLossy
        expr: atoll_link_loss_ratio{job="atoll"} > 0.05 and atoll_link_up{job="atoll"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} packet loss on the link from {{ $labels.instance }} to {{ $labels.region }} {{ $labels.peer }}"
          description: The link repairs most losses by itself. If atoll status shows loss after repair, check the network path between the two nodes.
      - alert: AtollLinkDropsAudio
        expr: rate(atoll_link_dropped_packets_total{job="atoll",class="audio"}[5m]) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: The link from {{ $labels.instance }} to {{ $labels.region }} {{ $labels.peer }} is so congested that it drops audio
          description: Audio is dropped last, so the path has far too little capacity. Add bandwidth between the nodes; atoll status shows the bandwidth estimate.
      - alert: AtollLinkThin
        expr: sum without (class) (rate(atoll_link_dropped_packets_total{job="atoll"}[5m])) > 0.02 * sum without (class) (rate(atoll_link_sent_packets_total{job="atoll"}[5m]))
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The link from {{ $labels.instance }} to {{ $labels.region }} {{ $labels.peer }} is congested and drops more than 2 % of its packets
          description: Add bandwidth between the nodes; atoll status shows the bandwidth estimate.
      - alert: AtollLinkCongested
        expr: atoll_link_shed_layers{job="atoll"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The link from {{ $labels.instance }} to {{ $labels.region }} {{ $labels.peer }} sheds video
          description: Participants at the receiving node get lower video layers or no video. Add bandwidth between the nodes; atoll status shows how much is missing.
      - alert: AtollLinkRejects
        expr: increase(atoll_link_rejected_frames_total{job="atoll"}[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} rejects control frames from {{ $labels.region }} {{ $labels.peer }}"
          description: This indicates a bug or a compromised node. Save the logs of both nodes.
      - alert: AtollSendFails
        expr: rate(atoll_media_send_failed_total{job="atoll"}[5m]) > 0.01 * rate(atoll_media_sent_packets_total{job="atoll"}[5m]) and rate(atoll_media_send_failed_total{job="atoll"}[5m]) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} fails to send {{ $value | humanize }} packets per second"
          description: Raise net.core.wmem_max, and check the firewall and the network interface.
      - alert: AtollSocketDrops
        expr: rate(atoll_media_socket_drops_total{job="atoll"}[5m]) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The kernel drops {{ $value | humanize }} packets per second before {{ $labels.instance }} reads them
          description: If the node is overloaded, give it more CPU. Otherwise raise net.core.rmem_max and restart it.
      - alert: AtollBusy
        # The busiest shard shows one hot core, a CPU quota and steal time, and the process's CPU time shows the work beside the media.
        expr: >-
          avg_over_time(atoll_media_busy_ratio{job="atoll"}[5m]) > 0.8
          or rate(process_cpu_seconds_total{job="atoll"}[5m]) / go_sched_gomaxprocs_threads{job="atoll"} > 0.8
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its busiest shard or of its CPU"
          description: Give the node more CPU, or add a node to its region.
      - alert: AtollOverloaded
        expr: atoll_overload_state{job="atoll"} >= 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is overloaded and sheds video"
          description: Its participants get lower video layers or no video, so that audio continues. Give the node more CPU, or add a node to its region.
      - alert: AtollRefusesNewcomers
        # The state can last as little as 2 s, so one scrape that sees it is enough.
        expr: max_over_time(atoll_overload_state{job="atoll"}[5m]) >= 3
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is overloaded even without video"
          description: Audio is late, and the node refuses newcomers unless another node has room for them. Give it more CPU, or add a node to its region.
      - alert: AtollFiles
        expr: process_open_fds{job="atoll"} > 0.8 * process_max_fds{job="atoll"}
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} open files, more than 80 % of its limit"
          description: When the node runs out of file descriptors, nobody can join. Raise the limit (LimitNOFILE in the systemd unit).
      - alert: AtollFull
        expr: increase(atoll_connections_full_total{job="atoll"}[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has reached a connection limit and refuses new connections"
          description: Check whether the connections come from real participants. If they do, add a node to the region.
      - alert: AtollNoRoomLeft
        expr: increase(atoll_rooms_refused_total{job="atoll"}[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses to open new rooms"
          description: The node has reached its room limit, or one client address has opened too many rooms. The log names the address.
      - alert: AtollPanicked
        expr: increase(atoll_panics_total{job="atoll"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} closed a room or a connection because of a bug"
          description: The affected participants rejoin automatically. Please report the log line "recovered from a panic", which includes the stack trace.
      - alert: AtollCertificateEnds
        # A short-lived certificate is always close to expiry, so the alert fires only in the last quarter of its lifetime, when renewal is overdue.
        expr: >-
          atoll_certificate_expiry_timestamp_seconds{job="atoll"} - time() < 7 * 86400
          unless atoll_certificate_expiry_timestamp_seconds{job="atoll"} - time()
          > (atoll_certificate_expiry_timestamp_seconds{job="atoll"} - atoll_certificate_start_timestamp_seconds{job="atoll"}) / 4
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Replace the certificate, or check the log to see why it was not renewed. atoll doctor on the node checks the certificate.
      - alert: AtollVersionsMixed
        expr: count(count by (version) (atoll_node_info{job="atoll"})) > 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: The nodes have been running {{ $value }} different versions for a day
          description: Mixed versions are intended only for the duration of an upgrade. Upgrade the remaining nodes.
      - alert: AtollDrainsForLong
        expr: atoll_draining{job="atoll"} == 1 unless atoll_settings_version{job="atoll"} == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has been draining for 10 minutes and has not exited"
          description: A drain normally ends within a minute. Check the log of the node, then restart it.
      - alert: AtollNoSettings
        expr: atoll_settings_version{job="atoll"} == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} serves nobody, because it lacks the settings of its cluster"
          description: Run atoll doctor at that node.
      - alert: AtollSettingsNotInEffect
        expr: atoll_settings_problem{job="atoll"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot use its settings file or the settings of its cluster"
          description: atoll status names the problem.
      - alert: AtollOwnAccessRule
        expr: atoll_settings_own_access_rule{job="atoll"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.node }} differs from its cluster in {{ $labels.key }}"
          description: The rule applies at that node alone. Publish it with atoll settings apply, or delete it there.
      - alert: AtollDataIncomplete
        expr: atoll_table_partial{job="atoll"} == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} serves nobody, because its stored data is incomplete"
          description: It needs a peer, a restore or atoll accept data-loss. Run atoll doctor on it.
      - alert: AtollDataNotSaved
        expr: atoll_table_writable{job="atoll"} == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot save changes"
          description: The disk of its data folder is full or broken. Free space before you stop the node.
      - alert: AtollBudgetNearlyUsed
        expr: atoll_table_bytes{job="atoll"} / atoll_table_budget_bytes{job="atoll"} >= 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has used most of its budget for records of kind {{ $labels.kind }}"
          description: atoll doctor on the node says how to free it.
      - alert: AtollRecordingsNotStored
        expr: atoll_recordings_oldest_waiting_seconds{job="atoll"} > 900
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has a recording that it cannot store"
          description: The file is in the node's data folder, and the node keeps trying. Do not remove the node. atoll doctor on it checks the store.
      - alert: AtollRecordingsNotDeleted
        expr: atoll_recordings_deletions_waiting{job="atoll"} + atoll_recordings_unreadable{job="atoll"} > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has recordings that it cannot read or delete"
          description: They outlast their limits and deletions. atoll doctor on the node names them and the store's error.
      - alert: AtollCannotRecord
        expr: atoll_recordings_ready{job="atoll"} == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot record"
          description: The disk of its data folder is nearly full or does not answer. Meetings are not affected.
      - alert: AtollRecordingsLost
        expr: increase(atoll_recordings_cut_short_total{job="atoll"}[1h]) + increase(atoll_recordings_evicted_total{job="atoll"}[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} lacks space for recordings"
          description: Its disk has cut one short, or recordings-max-size has deleted one before its time. atoll doctor on the node says which.
      - alert: AtollRecordsLost
        expr: increase(atoll_history_dropped_total{job="atoll"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has lost records of its log {{ $labels.log }}"
          description: The disk of its data folder is nearly full, slow or broken. atoll doctor on the node gives the error.
      - alert: AtollRecordsIncomplete
        expr: atoll_history_unsaved_records{job="atoll"} + atoll_history_damaged_records{job="atoll"} > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has unsaved or damaged records in its log {{ $labels.log }}"
          description: Unsaved records are lost if the node stops before its disk takes them. atoll doctor on the node gives the error.
      - alert: AtollRecordsEvicted
        expr: increase(atoll_history_evicted_total{job="atoll"}[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} deletes records of its log {{ $labels.log }} before their time"
          description: Raise the log's size limit, or shorten its retention period.
      - alert: AtollClockRefused
        expr: atoll_clock_refused{job="atoll"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has a clock that the cluster refuses"
          description: It serves nobody until the clocks agree. atoll doctor on the node gives the difference.
      - alert: AtollDeletionWaits
        expr: atoll_expiry_waiting{job="atoll"} == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps data beyond its retention"
          description: Its clock has jumped, it was off for long, or its peers refuse it. Run atoll doctor there. After 7 days it believes a clock that is ahead.
      - alert: AtollTrunkNotRegistered
        expr: max by (trunk) (atoll_sip_registered{job="atoll"}) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "No node has registered the account of trunk {{ $labels.trunk }}"
          description: Its numbers cannot be called. atoll doctor at the node that tries has the server's answer.
      - alert: AtollCallsWithoutAudio
        expr: increase(atoll_sip_calls_without_audio_total{job="atoll"}[30m]) > 2
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} receives no audio in calls of trunk {{ $labels.trunk }}"
          description: A firewall or a NAT probably blocks the ports of --sip-media. Run atoll doctor at that node.
