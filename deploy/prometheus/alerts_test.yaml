# promtool test rules alerts_test.yaml
rule_files:
  - alerts.yaml
evaluation_interval: 1m
tests:
  - name: a node that is down is reported as dead, not as a link failure
    interval: 1m
    input_series:
      - {series: 'up{job="atoll",instance="eu"}', values: 1x20}
      - {series: 'up{job="atoll",instance="us"}', values: 1x5 0x15}
      - {series: 'atoll_cluster_members{job="atoll",instance="eu",state="alive"}', values: 2x5 1x15}
      - {series: 'atoll_cluster_members{job="atoll",instance="eu",state="dead"}', values: 0x5 1x15}
      - {series: 'atoll_link_up{job="atoll",instance="eu",peer="bbbbbbbbbb",region="us"}', values: 1x5 0x15}
      - {series: 'atoll_node_info{job="atoll",instance="eu",node="aaaaaaaaaa",region="eu",version="v1"}', values: 1x20}
      - {series: 'atoll_node_info{job="atoll",instance="us",node="bbbbbbbbbb",region="us",version="v1"}', values: 1x5 stale}
    alert_rule_test:
      - {eval_time: 5m, alertname: AtollNodeDown}
      - eval_time: 8m
        alertname: AtollNodeDown
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: us}
            exp_annotations:
              summary: us is down
              description: Its participants have moved to other nodes or are waiting for it. Check the service log, then the machine.
      - eval_time: 9m
        alertname: AtollMemberDead
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: 1 nodes disappeared without leaving the cluster
              description: Restart them. After ten minutes the cluster forgets a dead node, and this alert resolves even if the node is still down.
      - {eval_time: 15m, alertname: AtollLinkDown}
      - {eval_time: 15m, alertname: AtollClusterInParts}
  - name: two running nodes cannot reach each other
    interval: 1m
    input_series:
      - {series: 'up{job="atoll",instance="eu"}', values: 1x20}
      - {series: 'up{job="atoll",instance="us"}', values: 1x20}
      - {series: 'atoll_cluster_members{job="atoll",instance="eu",state="alive"}', values: 2x5 1x15}
      - {series: 'atoll_cluster_members{job="atoll",instance="us",state="alive"}', values: 2x5 1x15}
      - {series: 'atoll_link_up{job="atoll",instance="eu",peer="bbbbbbbbbb",region="us"}', values: 1x5 0x15}
      - {series: 'atoll_node_info{job="atoll",instance="eu",node="aaaaaaaaaa",region="eu",version="v1"}', values: 1x20}
      - {series: 'atoll_node_info{job="atoll",instance="us",node="bbbbbbbbbb",region="us",version="v1"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 5m, alertname: AtollClusterInParts}
      - eval_time: 9m
        alertname: AtollClusterInParts
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: The cluster is partitioned, and one node sees only 1 nodes alive
              description: Some running nodes cannot reach each other. Ports 7946 (TCP, UDP) and 7947 (UDP) must be open between all nodes, and all nodes need the same secret and a correct clock.
      - eval_time: 9m
        alertname: AtollLinkDown
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu, peer: bbbbbbbbbb, region: us}
            exp_annotations:
              summary: The link from eu to us bbbbbbbbbb is down
              description: Both nodes are running. Media is relayed through a third node in the meantime. Port 7947 (UDP) must be open in both directions.
  - name: a lossy, congested link drops video first, then audio
    interval: 1m
    input_series:
      - {series: 'atoll_link_up{job="atoll",instance="eu",peer="b",region="us"}', values: 1x40}
      - {series: 'atoll_link_loss_ratio{job="atoll",instance="eu",peer="b",region="us"}', values: 0x5 0.1x35}
      - {series: 'atoll_link_sent_packets_total{job="atoll",instance="eu",peer="b",region="us",class="video"}', values: 0+6000x40}
      - {series: 'atoll_link_dropped_packets_total{job="atoll",instance="eu",peer="b",region="us",class="video"}', values: 0x5 0+600x35}
      - {series: 'atoll_link_dropped_packets_total{job="atoll",instance="eu",peer="b",region="us",class="audio"}', values: 0x25 0+60x15}
      - {series: 'atoll_link_rejected_frames_total{job="atoll",instance="eu",peer="b",region="us"}', values: 0x30 1x10}
      - {series: 'atoll_link_shed_layers{job="atoll",instance="eu",peer="b",region="us"}', values: 0x5 3x35}
    alert_rule_test:
      - {eval_time: 12m, alertname: AtollLinkCongested}
      - eval_time: 25m
        alertname: AtollLinkCongested
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, peer: b, region: us}
            exp_annotations:
              summary: The link from eu to us b sheds video
              description: Participants at the receiving node get lower video layers or no video. Add bandwidth between the nodes; atoll status shows how much is missing.
      - eval_time: 12m
        alertname: AtollLinkLossy
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, peer: b, region: us}
            exp_annotations:
              summary: 10% packet loss on the link from eu to us b
              description: The link repairs most losses by itself. If atoll status shows loss after repair, check the network path between the two nodes.
      - {eval_time: 12m, alertname: AtollLinkThin}
      - {eval_time: 12m, alertname: AtollLinkDropsAudio}
      - {eval_time: 12m, alertname: AtollLinkRejects}
      - eval_time: 25m
        alertname: AtollLinkThin
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, peer: b, region: us}
            exp_annotations:
              summary: The link from eu to us b is congested and drops more than 2 % of its packets
              description: Add bandwidth between the nodes; atoll status shows the bandwidth estimate.
      - eval_time: 35m
        alertname: AtollLinkDropsAudio
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu, class: audio, peer: b, region: us}
            exp_annotations:
              summary: The link from eu to us b is so congested that it drops audio
              description: Audio is dropped last, so the path has far too little capacity. Add bandwidth between the nodes; atoll status shows the bandwidth estimate.
      - eval_time: 35m
        alertname: AtollLinkRejects
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, peer: b, region: us}
            exp_annotations:
              summary: eu rejects control frames from us b
              description: This indicates a bug or a compromised node. Save the logs of both nodes.
  - name: links are summed by region, and one peer in trouble has its own gauges
    interval: 1m
    input_series:
      - {series: 'atoll_node_info{job="atoll",instance="us",node="b"}', values: 1x30}
      - {series: 'atoll_link_up{job="atoll",instance="eu",peer="b",region="us"}', values: _x5 0x25}
      - {series: 'atoll_link_up{job="atoll",instance="eu",region="us"}', values: 1x30}
      - {series: 'atoll_link_loss_ratio{job="atoll",instance="eu",region="us"}', values: 0x5 0.1x25}
      - {series: 'atoll_link_shed_layers{job="atoll",instance="eu",region="us"}', values: 0x5 3x25}
      - {series: 'atoll_link_sent_packets_total{job="atoll",instance="eu",region="us",class="audio"}', values: 0+6000x30}
      - {series: 'atoll_link_dropped_packets_total{job="atoll",instance="eu",region="us",class="audio"}', values: 0+600x30}
      - {series: 'atoll_link_rejected_frames_total{job="atoll",instance="eu",region="us"}', values: 0+1x30}
    promql_expr_test:
      - expr: count by (alertname, peer) (ALERTS{alertname=~"AtollLink.*",alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="AtollLinkDown",peer="b"}', value: 1}
          - {labels: '{alertname="AtollLinkLossy"}', value: 1}
          - {labels: '{alertname="AtollLinkDropsAudio"}', value: 1}
          - {labels: '{alertname="AtollLinkThin"}', value: 1}
          - {labels: '{alertname="AtollLinkCongested"}', value: 1}
          - {labels: '{alertname="AtollLinkRejects"}', value: 1}
  - name: a node with one hot shard sheds video, then refuses newcomers
    interval: 1m
    input_series:
      - {series: 'process_cpu_seconds_total{job="atoll",instance="eu"}', values: 0+60x30}
      - {series: 'go_sched_gomaxprocs_threads{job="atoll",instance="eu"}', values: 8x30}
      - {series: 'atoll_media_busy_ratio{job="atoll",instance="eu"}', values: 0.5x5 0.9x24}
      - {series: 'atoll_overload_state{job="atoll",instance="eu"}', values: 0x4 1x4 2x9 3 2x9}
      - {series: 'atoll_media_socket_drops_total{job="atoll",instance="eu"}', values: 0x9 0+600x20}
    alert_rule_test:
      - {eval_time: 9m, alertname: AtollBusy}
      - {eval_time: 9m, alertname: AtollOverloaded}
      - {eval_time: 9m, alertname: AtollSocketDrops}
      - {eval_time: 18m, alertname: AtollRefusesNewcomers}
      - eval_time: 18m
        alertname: AtollBusy
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu uses 90% of its busiest shard or of its CPU
              description: Give the node more CPU, or add a node to its region.
      - eval_time: 18m
        alertname: AtollOverloaded
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu is overloaded and sheds video
              description: Its participants get lower video layers or no video, so that audio continues. Give the node more CPU, or add a node to its region.
      - eval_time: 18m
        alertname: AtollSocketDrops
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: The kernel drops 10 packets per second before eu reads them
              description: If the node is overloaded, give it more CPU. Otherwise raise net.core.rmem_max and restart it.
      - eval_time: 22m
        alertname: AtollRefusesNewcomers
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu is overloaded even without video
              description: Audio is late, and the node refuses newcomers unless another node has room for them. Give it more CPU, or add a node to its region.
      - {eval_time: 28m, alertname: AtollRefusesNewcomers}
  - name: an overloaded node
    interval: 1m
    input_series:
      - {series: 'process_cpu_seconds_total{job="atoll",instance="eu"}', values: 0+110x30}
      - {series: 'go_sched_gomaxprocs_threads{job="atoll",instance="eu"}', values: 2x30}
      - {series: 'process_open_fds{job="atoll",instance="eu"}', values: 900x30}
      - {series: 'process_max_fds{job="atoll",instance="eu"}', values: 1000x30}
      - {series: 'atoll_connections_full_total{job="atoll",instance="eu"}', values: 0x10 1+5x20}
      - {series: 'atoll_media_sent_packets_total{job="atoll",instance="eu"}', values: 0+6000x30}
      - {series: 'atoll_media_send_failed_total{job="atoll",instance="eu"}', values: 0+600x30}
      - {series: 'atoll_draining{job="atoll",instance="eu"}', values: 1x30}
      - {series: 'atoll_certificate_expiry_timestamp_seconds{job="atoll",instance="eu"}', values: 86400x120}
    alert_rule_test:
      - eval_time: 15m
        alertname: AtollBusy
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu uses 91.67% of its busiest shard or of its CPU
              description: Give the node more CPU, or add a node to its region.
      - eval_time: 15m
        alertname: AtollFiles
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: "eu has 900 open files, more than 80 % of its limit"
              description: When the node runs out of file descriptors, nobody can join. Raise the limit (LimitNOFILE in the systemd unit).
      - eval_time: 15m
        alertname: AtollFull
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu has reached a connection limit and refuses new connections
              description: Check whether the connections come from real participants. If they do, add a node to the region.
      - eval_time: 15m
        alertname: AtollSendFails
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu fails to send 10 packets per second
              description: Raise net.core.wmem_max, and check the firewall and the network interface.
      - eval_time: 15m
        alertname: AtollDrainsForLong
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu has been draining for 10 minutes and has not exited
              description: A drain normally ends within a minute. Check the log of the node, then restart it.
      - {eval_time: 30m, alertname: AtollCertificateEnds}
      - eval_time: 90m
        alertname: AtollCertificateEnds
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: The certificate of eu expires in 22h 30m 0s
              description: Replace the certificate, or check the log to see why it was not renewed. atoll doctor on the node checks the certificate.
  - name: an unfinished upgrade
    interval: 1m
    input_series:
      - {series: 'atoll_node_info{job="atoll",instance="eu",node="a",region="eu",version="v1"}', values: 1x1600}
      - {series: 'atoll_node_info{job="atoll",instance="us",node="b",region="us",version="v2"}', values: 1x1600}
    alert_rule_test:
      - {eval_time: 12h, alertname: AtollVersionsMixed}
      - eval_time: 26h
        alertname: AtollVersionsMixed
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: The nodes have been running 2 different versions for a day
              description: Mixed versions are intended only for the duration of an upgrade. Upgrade the remaining nodes.
  - name: two participants have no media, and a third connects late
    interval: 10s
    input_series:
      - {series: 'atoll_participants_without_media{job="atoll",instance="eu"}', values: 0x2 2x12}
      - {series: 'atoll_participants_without_media{job="atoll",instance="us"}', values: 0x2 1 0x12}
    alert_rule_test:
      - eval_time: 2m
        alertname: AtollWithoutMedia
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: 2 participants at eu have no audio or video
              description: The --media port must accept UDP from everywhere, and the node must advertise an address that clients can reach. Run atoll doctor on the node to find the cause.
  - name: a node reaches its room limit
    interval: 1m
    input_series:
      - {series: 'atoll_rooms_refused_total{job="atoll",instance="eu"}', values: 0x5 7x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: AtollNoRoomLeft}
      - eval_time: 7m
        alertname: AtollNoRoomLeft
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu refuses to open new rooms
              description: The node has reached its room limit, or one client address has opened too many rooms. The log names the address.
  - name: a room panics
    interval: 1m
    input_series:
      - {series: 'atoll_panics_total{job="atoll",instance="eu"}', values: 0x5 1x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: AtollPanicked}
      - eval_time: 7m
        alertname: AtollPanicked
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu closed a room or a connection because of a bug
              description: The affected participants rejoin automatically. Please report the log line "recovered from a panic", which includes the stack trace.
  - name: clients of one node lose packets
    interval: 1m
    input_series:
      - {series: 'atoll_client_packets_total{job="atoll",instance="eu",direction="sent"}', values: 0+1000x20}
      - {series: 'atoll_client_lost_packets_total{job="atoll",instance="eu",direction="sent"}', values: 0+100x20}
      - {series: 'atoll_client_packets_total{job="atoll",instance="us",direction="sent"}', values: 0+1000x20}
      - {series: 'atoll_client_lost_packets_total{job="atoll",instance="us",direction="sent"}', values: 0+10x20}
    alert_rule_test:
      - {eval_time: 3m, alertname: AtollClientsLose}
      - eval_time: 12m
        alertname: AtollClientsLose
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: More than 5 % of the packets between eu and its clients are lost
              description: On a busy node, one client with a bad connection cannot cause this. Check the node's network interface, its provider and the kernel's receive buffers.

  - name: a 24-hour certificate is not renewed
    interval: 1m
    input_series:
      - {series: 'atoll_certificate_start_timestamp_seconds{job="atoll",instance="eu"}', values: 0x1260}
      - {series: 'atoll_certificate_expiry_timestamp_seconds{job="atoll",instance="eu"}', values: 86400x1260}
    alert_rule_test:
      - eval_time: 17h
        alertname: AtollCertificateEnds
      - eval_time: 20h
        alertname: AtollCertificateEnds
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: The certificate of eu expires in 4h 0m 0s
              description: Replace the certificate, or check the log to see why it was not renewed. atoll doctor on the node checks the certificate.

  - name: the store of recordings is away, and then a disk is full
    interval: 1m
    input_series:
      - {series: 'atoll_recordings_oldest_waiting_seconds{job="atoll",instance="eu"}', values: 0+60x30}
      - {series: 'atoll_recordings_oldest_waiting_seconds{job="atoll",instance="us"}', values: 20x30}
      - {series: 'atoll_recordings_ready{job="atoll",instance="eu"}', values: 1x15 0x15}
      - {series: 'atoll_recordings_ready{job="atoll",instance="us"}', values: 1x30}
      - {series: 'atoll_recordings_deletions_waiting{job="atoll",instance="eu"}', values: 1x30}
      - {series: 'atoll_recordings_unreadable{job="atoll",instance="eu"}', values: 0x30}
    alert_rule_test:
      - {eval_time: 18m, alertname: AtollRecordingsNotDeleted}
      - eval_time: 25m
        alertname: AtollRecordingsNotDeleted
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu has recordings that it cannot read or delete
              description: They outlast their limits and deletions. atoll doctor on the node names them and the store's error.
      - {eval_time: 18m, alertname: AtollRecordingsNotStored}
      - {eval_time: 18m, alertname: AtollCannotRecord}
      - eval_time: 25m
        alertname: AtollRecordingsNotStored
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu has a recording that it cannot store
              description: The file is in the node's data folder, and the node keeps trying. Do not remove the node. atoll doctor on it checks the store.
      - eval_time: 25m
        alertname: AtollCannotRecord
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu cannot record
              description: The disk of its data folder is nearly full or does not answer. Meetings are not affected.
  - name: a node that departs from the cluster's settings
    interval: 1m
    input_series:
      - {series: 'atoll_settings_version{job="atoll",instance="eu"}', values: 0x10}
      - {series: 'atoll_settings_problem{job="atoll",instance="eu"}', values: 1x10}
      - {series: 'atoll_settings_own_access_rule{job="atoll",instance="eu",node="abc",key="login.rooms"}', values: 1x10}
    alert_rule_test:
      - eval_time: 8m
        alertname: AtollNoSettings
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu serves nobody, because it lacks the settings of its cluster
              description: Run atoll doctor at that node.
      - eval_time: 8m
        alertname: AtollSettingsNotInEffect
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu cannot use its settings file or the settings of its cluster
              description: atoll status names the problem.
      - eval_time: 8m
        alertname: AtollOwnAccessRule
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, node: abc, key: login.rooms}
            exp_annotations:
              summary: Node abc differs from its cluster in login.rooms
              description: The rule applies at that node alone. Publish it with atoll settings apply, or delete it there.
  - name: a full store of recordings
    interval: 1m
    input_series:
      - {series: 'atoll_recordings_cut_short_total{job="atoll",instance="eu"}', values: 0x10}
      - {series: 'atoll_recordings_evicted_total{job="atoll",instance="eu"}', values: 0+1x10}
    alert_rule_test:
      - eval_time: 8m
        alertname: AtollRecordingsLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu lacks space for recordings
              description: Its disk has cut one short, or recordings-max-size has deleted one before its time. atoll doctor on the node says which.

  - name: a node that cannot write its audit trail
    interval: 1m
    input_series:
      - {series: 'atoll_history_dropped_total{job="atoll",instance="eu",log="audit"}', values: 0+1x10}
      - {series: 'atoll_history_dropped_total{job="atoll",instance="eu",log="calls"}', values: 0x10}
      - {series: 'atoll_history_unsaved_records{job="atoll",instance="eu",log="audit"}', values: 3x10}
      - {series: 'atoll_history_damaged_records{job="atoll",instance="eu",log="audit"}', values: 0x10}
      - {series: 'atoll_history_evicted_total{job="atoll",instance="eu",log="calls"}', values: 0+1x10}
    alert_rule_test:
      - eval_time: 8m
        alertname: AtollRecordsIncomplete
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, log: audit}
            exp_annotations:
              summary: eu has unsaved or damaged records in its log audit
              description: Unsaved records are lost if the node stops before its disk takes them. atoll doctor on the node gives the error.
      - eval_time: 8m
        alertname: AtollRecordsEvicted
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, log: calls}
            exp_annotations:
              summary: eu deletes records of its log calls before their time
              description: Raise the log's size limit, or shorten its retention period.
      - eval_time: 8m
        alertname: AtollRecordsLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, log: audit}
            exp_annotations:
              summary: eu has lost records of its log audit
              description: The disk of its data folder is nearly full, slow or broken. atoll doctor on the node gives the error.
  - name: a damaged table on a full disk, and a budget that is nearly used
    interval: 1m
    input_series:
      - {series: 'atoll_table_partial{job="atoll",instance="eu"}', values: 1x10}
      - {series: 'atoll_table_writable{job="atoll",instance="eu"}', values: 0x10}
      - {series: 'atoll_table_bytes{job="atoll",instance="eu",kind="room"}', values: 80x10}
      - {series: 'atoll_table_budget_bytes{job="atoll",instance="eu",kind="room"}', values: 100x10}
      - {series: 'atoll_table_bytes{job="atoll",instance="eu",kind="logout"}', values: 79x10}
      - {series: 'atoll_table_budget_bytes{job="atoll",instance="eu",kind="logout"}', values: 100x10}
    alert_rule_test:
      - eval_time: 8m
        alertname: AtollDataIncomplete
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu serves nobody, because its stored data is incomplete
              description: It needs a peer, a restore or atoll accept data-loss. Run atoll doctor on it.
      - eval_time: 8m
        alertname: AtollDataNotSaved
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu cannot save changes
              description: The disk of its data folder is full or broken. Free space before you stop the node.
      - eval_time: 8m
        alertname: AtollBudgetNearlyUsed
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, kind: room}
            exp_annotations:
              summary: eu has used most of its budget for records of kind room
              description: atoll doctor on the node says how to free it.
  - name: a wrong clock
    interval: 1m
    input_series:
      - {series: 'atoll_clock_refused{job="atoll",instance="eu"}', values: 1x20}
      - {series: 'atoll_expiry_waiting{job="atoll",instance="eu"}', values: 1x20}
    alert_rule_test:
      - eval_time: 16m
        alertname: AtollClockRefused
        exp_alerts:
          - exp_labels: {severity: page, job: atoll, instance: eu}
            exp_annotations:
              summary: eu has a clock that the cluster refuses
              description: It serves nobody until the clocks agree. atoll doctor on the node gives the difference.
      - eval_time: 16m
        alertname: AtollDeletionWaits
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu}
            exp_annotations:
              summary: eu keeps data beyond its retention
              description: Its clock has jumped, it was off for long, or its peers refuse it. Run atoll doctor there. After 7 days it believes a clock that is ahead.
  - name: a trunk that no node registers, and calls without audio
    interval: 1m
    input_series:
      - {series: 'atoll_sip_registered{job="atoll",instance="eu",trunk="good"}', values: 0x10}
      - {series: 'atoll_sip_registered{job="atoll",instance="us",trunk="good"}', values: 1x10}
      - {series: 'atoll_sip_registered{job="atoll",instance="eu",trunk="bad"}', values: 0x10}
      - {series: 'atoll_sip_calls_without_audio_total{job="atoll",instance="eu",trunk="pbx"}', values: 0+1x10}
    alert_rule_test:
      - eval_time: 8m
        alertname: AtollTrunkNotRegistered
        exp_alerts:
          - exp_labels: {severity: page, trunk: bad}
            exp_annotations:
              summary: No node has registered the account of trunk bad
              description: Its numbers cannot be called. atoll doctor at the node that tries has the server's answer.
      - eval_time: 8m
        alertname: AtollCallsWithoutAudio
        exp_alerts:
          - exp_labels: {severity: ticket, job: atoll, instance: eu, trunk: pbx}
            exp_annotations:
              summary: eu receives no audio in calls of trunk pbx
              description: A firewall or a NAT probably blocks the ports of --sip-media. Run atoll doctor at that node.
