import { testAdvice } from '../advice-cases.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

testAdvice([
  [
    'group-unsettled',
    'names the gap that a session must outlast',
    /^all members are removed/,
    /session.timeout.ms.* above the longest gap \(\d/,
    /group config/,
  ],
  [
    'group-unsettled',
    'names the group config with the consumer protocol',
    recording('session-of-the-consumer-protocol'),
    /group config consumer.session.timeout.ms .*55 s.*60 s/,
    / session.timeout.ms/,
  ],
  ['assignment-empty', 'is about a subscription without topics', /^a pattern matches/, /subscription/, /at most/],
  ['assignment-empty', 'names the number of members', /^more members than/, /at most 1 member/],
  ['clients-fenced', 'warns of duplicates', /^two producers with/, /^If.* transactional.id.* duplicates/],
  ['clients-fenced', 'names the id of static members', /^two static members/, /^If.* group.instance.id/, /transactional/],
  ['group-started-over', 'is about members that change', /^only members that/, /members/],
  ['group-started-over', 'states the cost of static members', /^new pods replace/, /group.instance.id.* unread/],
  ['group-started-over', 'is about subscriptions if no member changed', /^an epoch counts/, /subscriptions/],
  ['group-unsettled', 'is about restarts', /^restarts under new/, /restarts.* exit status/],
  ['group-unsettled', 'does not call a rejoin a restart', /^rebalances before and/, /rejoins/, /restart/],
  [
    'group-unsettled',
    'marks a setting as one that libraries name differently',
    /^a member polls/,
    /max.poll.records \(or your library's equivalent\).* max.poll.interval.ms/,
    /session/,
  ],
  ['group-unsettled', 'names the session timeout', /^a later join/, /session.timeout.ms/, /max.poll/],
  ['group-unsettled', 'fits KafkaJS', recording('handler-outlasts-the-session'), /heartbeat\(\).* sessionTimeout/],
  ['group-unsettled', 'blames no handler if heartbeats are sent in the background', recording('members-paused'), /pause/, /handler/],
  [
    'group-unsettled',
    'is about the record that causes the restarts',
    recording('meets-bad-record-then-restarts'),
    /fix the handler.* skip/,
  ],
  ['rebalance-slow', 'is to leave the group', /^a killed member/, /"old".* leave the group/],
  ['rebalance-slow', "names the coordinator's log", /^of two slow/, /log of its coordinator/],
  ['rebalance-slow', 'is to poll sooner', /^a busy member/, /"busy".* max.poll.records/, /session/],
  ['rebalance-slow', "names the leader's assignor", /^the leader never/, /"leader".* assignor/],
  ['rebalance-slow', 'does not ask a static member to leave', /^a static member/, /group.instance.id/, /leave/],
  ['rebalance-slow', 'announces the restart for the initial delay', /^a new group/, /group.initial.rebalance.delay.ms.* restart/],
  ['rebalance-slow', 'names no client setting if the broker sets the timeout', /^a member of/, /timeout of the group/, /session\.timeout/],
]);
