import test from 'ava';
import { RecentRequests } from '../../../../src/analysis/model/connections/recent-requests.ts';
import type { PacketPosition } from '../../../../src/pipeline/capture/packet.ts';
import type { ResponseState } from '../../../../src/pipeline/kafka/exchange.ts';

const at = (seconds: number): PacketPosition => ({ capture: 0, number: seconds, seconds, nanos: 0, fine: false });

/** The times of the request, and of the first and the last packet of its response. */
function call(responseState: ResponseState, sent: number, responseStart?: number, responseEnd?: number) {
  const last = responseEnd === undefined ? null : at(responseEnd);
  const response = responseStart === undefined ? null : { first: at(responseStart), last };
  return { call: { first: at(sent), last: at(sent), response, responseState } };
}

const CLOSED_AT = at(10);

// biome-ignore format: a table
for (const [situation, requests, index, stage, delayMillis] of [
  ['an idle connection', [call('answered', 1, 2, 2), call('answered', 3, 4, 5)], 1, 'answered', 5000],
  ['two pending requests', [call('answered', 1, 2, 2), call('unanswered', 7), call('unanswered', 9)], 1, 'waiting', 3000],
  ['a response after the FIN', [call('answered', 7, 11, 11), call('answered', 8, 12, 12), call('unanswered', 9)], 0, 'waiting', 3000],
  ['a response that is cut short', [call('cut-short', 7, 8), call('unanswered', 9)], 0, 'during-response', 2000],
  ['a response that crosses the FIN', [call('answered', 7, 9, 11), call('unanswered', 8)], 0, 'during-response', 0],
  ['a request after the FIN', [call('answered', 1, 2, 2), call('unanswered', 60)], 1, 'before-request', 0],
  ['a Produce with acks=0', [call('not-expected', 9)], 0, 'no-response-expected', 1000],
  ['a lost response', [call('not-captured', 6)], 0, 'response-not-captured', 4000],
] as const)
  test(`the moment of a close with ${situation}`, (t) => {
    const recent = new RecentRequests();
    for (const request of requests) recent.add(request);

    t.deepEqual(recent.momentOfClose(CLOSED_AT), { sentRequest: requests[index], stage, delayMillis });
  });
