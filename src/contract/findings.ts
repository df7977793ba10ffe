/** A `problem` did harm or will do harm. Any other finding is a `notice`, as is a symptom of another finding. */
export type FindingSeverity = 'problem' | 'notice';

/** All finding codes of the output contract. Each has a rule of the same name in `analysis/rules/`. */
export const findingCodes = [
  'address-shared',
  'advertised-unreachable',
  'answer-overdue',
  'answers-slow',
  'api-not-offered',
  'assignment-empty',
  'assignment-mismatch',
  'began-at-end',
  'broker-stopped',
  'broker-unresponsive',
  'brokers-disagree',
  'capture-incomplete',
  'change-broke-requests',
  'change-redundant',
  'change-undone',
  'change-without-effect',
  'topic-differs',
  'config-overridden',
  'clients-fenced',
  'clock-offset',
  'closed-after-handshake',
  'closed-unanswered',
  'cluster-changed',
  'clusters-mixed',
  'commit-too-low',
  'config-changed',
  'config-storm',
  'configs-replaced',
  'configs-reset',
  'connection-churn',
  'connection-limit',
  'connection-refused',
  'consumer-stopped',
  'consumer-stuck',
  'delivery-limit-reached',
  'fetch-busy-loop',
  'fetch-sessions-lost',
  'fetching-stopped',
  'follower-slow',
  'given-up',
  'group-started-over',
  'group-unsettled',
  'health-checks',
  'isr-shrunk',
  'kafka4-refuses',
  'lag-growing',
  'leader-changed',
  'lock-expired',
  'log-dir-offline',
  'login-ran-out',
  'login-refused',
  'login-wanted',
  'nagle-delay',
  'never-acknowledged',
  'not-a-broker',
  'not-a-kafka-client',
  'offsets-went-back',
  'packet-loss',
  'partition-hot',
  'plain-to-tls',
  'producer-backlog',
  'producer-stopped',
  'proxy-header',
  'rebalance-slow',
  'records-deleted',
  'records-duplicated',
  'records-lost',
  'records-passed-over',
  'records-refused',
  'replicas-short',
  'request-refused',
  'reset-in-transit',
  'response-too-large',
  'responses-out-of-order',
  'retention-cut',
  'right-missing',
  'safety-lowered',
  'secrets-readable',
  'server-silent',
  'throttled',
  'timestamps-skewed',
  'tls-refused',
  'tls-to-plain',
  'topic-by-asking',
  'topic-replaced',
  'transaction-open',
  'transaction-timed-out',
  'version-refused',
  'window-limited',
  'zero-window',
] as const;

/** The kind of a finding. */
export type FindingCode = (typeof findingCodes)[number];

/** Whether a finding is a security risk, which explains no incident. Tables and the report list these last, under their own mark. */
export function isSecurityRisk({ code, severity }: { readonly code: FindingCode; readonly severity: FindingSeverity }): boolean {
  return code === 'secrets-readable' && severity === 'problem';
}

/** The line lists at most this many routine events, and counts the others. */
const MAX_ROUTINE_EVENTS = 4;

/** The line that routine events share in tables and the report; null if there is none. */
export function routineText(findings: readonly { readonly routine?: string }[]): string | null {
  const events = [...new Set(findings.flatMap(({ routine }) => routine ?? []))];
  const more = events.length - MAX_ROUTINE_EVENTS;
  const shown = more > 1 ? [...events.slice(0, MAX_ROUTINE_EVENTS), `${more} more events`] : events;
  return events.length === 0 ? null : `Routine: ${shown.join('; ')}.`;
}
