import { errorNames } from './error-codes.ts';

/** Names in clients' logs that differ from the protocol's by more than spelling: Java's exceptions (`Errors.java`), and older names. */
const aliases: Readonly<Record<string, number>> = {
  CorruptRecordException: 2,
  UNKNOWN_TOPIC_OR_PART: 3,
  NOT_LEADER_FOR_PARTITION: 6,
  TimeoutException: 7,
  RecordTooLargeException: 10,
  MSG_SIZE_TOO_LARGE: 10,
  ControllerMovedException: 11,
  RecordBatchTooLargeException: 18,
  TopicExistsException: 36,
  InvalidConfigurationException: 40,
  OutOfOrderSequenceException: 45,
  DuplicateSequenceException: 46,
  InvalidPidMappingException: 49,
  InvalidTxnTimeoutException: 50,
  DelegationTokenDisabledException: 61,
  UnsupportedByAuthenticationException: 64,
  GroupNotEmptyException: 68,
};

/** Drops package, case, separators and suffix, so that TOPIC_AUTHORIZATION_FAILED and TopicAuthorizationException compare equal. */
function stem(name: string): string {
  return name
    .toLowerCase()
    .replace(/^(?:[\w.]+\.|rd_kafka_resp_err_)/, '')
    .replaceAll(/[-_]/g, '')
    .replace(/(?:exception|error|failed|failure){1,2}$/, '');
}

/** The code of an error by its name in the protocol or in a client's log; null if there is none. */
export function errorCodeNamed(text: string): number | null {
  const wanted = stem(text);
  for (const [code, name] of errorNames) if (stem(name) === wanted) return code;
  return Object.entries(aliases).find(([name]) => stem(name) === wanted)?.[1] ?? null;
}
