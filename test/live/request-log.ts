import { readFileSync } from 'node:fs';

const DESCRIBE_CONFIGS = 32;
/** Marks the start of the JSON in a log line. The "Completed request" text before it differs between Kafka releases. */
const JSON_BEGINS = '{"';

/** The fields of a DescribeConfigs exchange that both the broker's request log and kafka-dissect's output contain. */
export interface KnownExchange {
  readonly client: string;
  readonly server: string;
  readonly clientId: string;
  readonly correlationId: number;
  readonly apiVersion: number;
  readonly request: unknown;
  readonly response: unknown;
}

interface LogLine {
  readonly requestHeader: { clientId: string; correlationId: number; requestApiKey: number; requestApiVersion: number };
  readonly request: unknown;
  readonly response: unknown;
  /** Such as `127.0.0.1:9092-127.0.0.1:51234-0`: the server, the client, and a suffix that distinguishes connections between them. */
  readonly connection: string;
}

/** Reads the DescribeConfigs exchanges from a request log (`kafka.request.logger` at level TRACE) of Kafka 2.7 or later. */
export function readRequestLog(path: string): KnownExchange[] {
  // A last line without a line feed is still being written, so it is dropped.
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return lines.filter((line) => line.includes('"requestApiKeyName":"DESCRIBE_CONFIGS"')).map(parseLine);
}

function parseLine(line: string): KnownExchange {
  const { requestHeader, request, response, connection } = JSON.parse(line.slice(line.indexOf(JSON_BEGINS))) as LogLine;
  const { clientId, correlationId, requestApiKey, requestApiVersion } = requestHeader;
  const [server, client] = connection.split('-');
  if (requestApiKey !== DESCRIBE_CONFIGS || !server || !client) throw new Error(`can't read the broker's log: ${line}`);
  return { client, server, clientId, correlationId, apiVersion: requestApiVersion, request, response };
}
