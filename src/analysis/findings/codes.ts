/** A `problem` is what failed, was lost or exposed, or will lose data; all else is a `notice`. */
export type FindingSeverity = 'problem' | 'notice';

interface CodeFacts {
  readonly severity: FindingSeverity;
  /** Somebody can't do what they want: as long as that goes on, it is worse than what may do harm one day. */
  readonly isFailure: boolean;
  /** What it tells, for the docs. */
  readonly about: string;
}

const failure = (about: string): CodeFacts => ({ severity: 'problem', isFailure: true, about });
const problem = (about: string): CodeFacts => ({ severity: 'problem', isFailure: false, about });
const notice = (about: string): CodeFacts => ({ severity: 'notice', isFailure: false, about });

/** The closed list of what `summary` finds, in the order in which it is told: what harms most comes first, but for failures that go on. */
export const findingCodes = {
  'topic-replaced': problem('A topic was deleted and created again, so that its records are gone'),
  'retention-cut': problem('Records are kept for less time, or fewer of them, than before: who changed it, from what to what'),
  'change-broke-requests': problem('Requests fail since somebody changed something: who, what, and whose requests'),
  'records-refused': problem('Brokers refuse what is produced: whose records, of which topics, and why'),
  'records-passed-over': problem('The broker no longer has the records that a consumer asked for: how many it passed over'),
  'broker-stopped': problem('A broker closed all its connections at once: when it was back, and how many failed meanwhile'),
  'safety-lowered': problem(
    'Fewer replicas must have a record, a replica that lacks some may lead, or a cleanup policy deletes more than before',
  ),
  'configs-reset': problem('An AlterConfigs took away configs that it did not name'),
  'records-deleted': problem('Somebody deleted a topic, or records of one'),
  'server-silent': failure('Nobody answers at an address, perhaps one that a broker advertises'),
  'advertised-unreachable': failure('Brokers call themselves by an address that clients cannot use, such as localhost'),
  'connection-refused': failure('Nothing listens at an address that clients connect to'),
  'never-acknowledged': failure('A request was sent again and again, and never reached the broker'),
  'plain-to-tls': failure('A client speaks plain text to a listener that speaks TLS'),
  'proxy-header': failure('A load balancer sends a PROXY protocol header that the broker does not take'),
  'not-a-broker': failure('A client speaks Kafka to a server of another kind, such as a web server'),
  'login-wanted': failure('A client that never logs in is disconnected at its first real request'),
  'secrets-readable': problem('Passwords or tokens crossed the network in plain text'),
  'config-storm': notice('A client asks for all configs again and again'),
  'right-missing': failure('A client was refused for lack of a right, and which one it needs'),
  'login-refused': failure('A broker refused a login: whose, by which mechanism, and what it said'),
  'login-ran-out': failure('A broker disconnected a client that did not log in again in time'),
  'tls-to-plain': failure('A client speaks TLS to a listener that speaks plain text'),
  'tls-refused': failure('A TLS handshake failed: who refused what'),
  'version-refused': failure('A broker does not know the version of a request, and closed the connection'),
  'closed-unanswered': failure('A broker closed the connection instead of answering'),
  'given-up': failure('Clients gave up waiting for an answer'),
  'answer-overdue': failure('Clients still wait for an answer when the capture ends, for longer than any takes'),
  'request-refused': failure('A broker refused a request, and what it said'),
  'group-unsettled': failure('A client leaves and joins its consumer group again and again, so that all members stop each time'),
  'clients-fenced': failure('Several clients use an id that only one may use, and shut each other out'),
  'change-undone': problem('Two clients undo what the other sets, again and again'),
  'change-without-effect': problem('A broker accepted a change, and the config stayed as it was'),
  'config-changed': notice('Somebody changed a config: who, from what to what'),
  'cluster-changed': notice('Somebody deleted groups, or changed rights, quotas, passwords, partitions, or where a group goes on reading'),
  'brokers-disagree': notice('Brokers of one cluster have different values for a config of a topic'),
  throttled: notice('A client is held back by its quota'),
  'answers-slow': notice('A broker took over a second for answers that others give at once'),
  'api-not-offered': notice('A broker has no API for reading configs'),
  'group-started-over': notice('A consumer group shared out its partitions many times'),
  'began-at-end': notice('A consumer without a committed offset began at the end of a topic'),
  'topic-by-asking': notice('A client made a topic by merely asking for it'),
  'replicas-short': notice('A topic wants more replicas in sync than it has'),
  'clusters-mixed': notice('A client gets answers from several clusters'),
  'address-shared': notice('Several brokers or clusters answer at one address'),
  'configs-replaced': notice('An AlterConfigs replaced all configs of a resource; what was set before is not in the capture'),
  'kafka4-refuses': notice('A client uses versions that brokers of Kafka 4 refuse'),
  'not-a-kafka-client': notice('Something other than a Kafka client connects to a broker'),
  'health-checks': notice('Connections are opened and closed without a word, as health checks do'),
  'capture-incomplete': problem('Packets are missing from the capture, and so may be answers from here'),
} as const satisfies Record<string, CodeFacts>;

/** What a finding is about. */
export type FindingCode = keyof typeof findingCodes;
