import test from 'ava';
import { dissect } from '../../../../src/index.ts';
import { commits, commitsAll, consumerConnection, endAt, everySecond, keepsUp, outOfRange, reads } from '../../../helpers/consumer-lab.ts';
import {
  changed,
  connectionOnPort,
  epoch,
  heartbeat,
  join,
  leaders,
  leave,
  listOffsets,
  offsetFetch,
  range,
  sync,
} from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange } from '../../../helpers/lab.ts';
import { numbered, without } from '../../../helpers/lost-packets.ts';
import { batch, commit, produce } from '../../../helpers/traffic-lab.ts';
import { analysed, type Capture, findingsIn } from '../scene.ts';

// Whether a consumer that makes no progress is a problem, a notice or nothing, on both sides of each threshold.

/** From another host, ten records a second to each partition. */
function writer(seconds: number, step = 1, partitions = [0]): ScriptedConnection {
  const fields = (n: number) => ({ baseOffset: 10 * n * step, records: [batch(10)] });
  const script = everySecond(seconds / step + 1, (n) =>
    produce(n * step, Object.fromEntries(partitions.map((index) => [`orders-${index}`, fields(n)]))),
  );
  return { ...connectionOnPort('writer', 9, script), client: '10.0.0.8:40009' };
}
const works = (seconds: number) => everySecond(seconds, (n) => [keepsUp(n), commitsAll(n)]);
const beats = (until: number) => everySecond(Math.floor(until / 10) + 1, (n) => heartbeat(until - 10 * n + 0.1));
const commitsOther = (at: number, committedOffset: number) => commit(at, 'billing', { 'orders-1': { committedOffset } });
const exporter = (offset: number, ...times: number[]) =>
  connectionOnPort(
    'exporter',
    5,
    times.map((at) => offsetFetch(at, offset)),
  );
/** A member that keeps up for some seconds, and leaves. */
const run = (connection: number, at: number, memberId: string, seconds = 5) =>
  connectionOnPort(
    'job',
    connection,
    everySecond(seconds, (n) => changed(commitsAll(at + n), { memberId })),
    leave(at + seconds, memberId),
  );
const waitsAt = (at: number, lastStableOffset: number) =>
  changed(reads(at, { offset: lastStableOffset, count: 0, highWatermark: 500, lastStableOffset }), { isolationLevel: 1 });
const setsOffset = (at: number, offset: number) => changed(commits(at, offset), { memberId: '', generationIdOrMemberEpoch: -1 });
/** Six processes in turn get the last record of the log, at offset 9. */
const restarts = (scripted: (at: number) => ScriptedExchange) =>
  range(6).map((n) =>
    connectionOnPort('reader', n, join(9 * n, n + 1), reads(9 * n + 1, { offset: 9, count: 1, highWatermark: 10 }), scripted(9 * n + 2)),
  );
const describes: ScriptedExchange = { api: 15, version: 0, at: 0, request: { groups: ['billing'] }, response: { groups: [] } };
const purges = (name: string): ScriptedExchange => {
  const body = { topics: [{ name, partitions: [{ partitionIndex: 0, offset: 5, lowWatermark: 5, errorCode: 0 }] }] };
  return { api: 21, version: 1, at: 0, request: { ...body, timeoutMs: 0 }, response: { ...body, throttleTimeMs: 0 } };
};
const deletesAt = (at: number, handshake = false): ScriptedConnection => {
  const [request, response] = [{ topicNames: ['orders'], timeoutMs: 0 }, { responses: [{ name: 'orders', errorCode: 0 }] }];
  return { ...connectionOnPort('ci', 0, describes, { api: 20, version: 0, at, request, response }), handshake };
};

/** A Fetch that lets the broker wait for a minute, and whose connection the client closes at `closedAt`. */
const givesUp = (at: number, closedAt: number): ScriptedConnection => ({
  ...connectionOnPort('reader', 1, { ...changed(keepsUp(at), { maxWaitMs: 60_000 }), response: null }),
  closedBy: 'client',
  closedAt,
});
/** Commits the records of the first `seconds` seconds, each `delay(second)` after it was written. */
const commitsLate = (seconds: number, delay: (second: number) => number) => [
  commits(0.5, endAt(0)),
  ...everySecond(seconds, (n) => commits(n + 1 + delay(n), endAt(n + 1))),
];
const UNKNOWN_MEMBER_ID = 25;
const MAY_LACK_COMMITS = /^notice: [^\n]* The capture may lack commits, or the group may no longer read this topic\.$/;
const MAY_BE_TAKEN_OVER = /^notice: [^\n]* A consumer outside the capture may have taken over\.$/;
/** It commits once, and then only fetches. */
function fetchesFor(seconds: number, clientId = 'reader'): Capture {
  const connection = consumerConnection(commitsAll(0), everySecond(seconds + 1, keepsUp), beats(seconds + 1));
  return [{ ...connection, script: connection.script.map((each) => ({ ...each, clientId })) }];
}
const SINK_TASK = 'connector-consumer-files-0';

const cases: Record<string, [capture: Capture, expected: RegExp | null]> = {
  'a hang of 14 seconds': [[writer(24), consumerConnection(works(10), beats(24))], null],
  'a hang of 15 seconds': [
    [writer(25), consumerConnection(works(10), beats(25))],
    /^notice: .*too short to tell a hang from a slow poll or a pause\.$/,
  ],
  'a hang of 59 seconds': [[writer(69), consumerConnection(works(10), beats(69))], /^notice: /],
  'a hang of 60 seconds': [
    [writer(70), consumerConnection(works(10), beats(70))],
    /^problem: .* usually advances within 1 s.* stayed in the group\.$/,
  ],
  'a member that fetches, but no longer commits': [
    [
      writer(70),
      consumerConnection(
        works(10),
        everySecond(60, (n) => keepsUp(n + 10)),
        beats(70),
      ),
    ],
    /stayed in the group, which was still fetching\./,
  ],
  'a hang after three moves': [[writer(70), consumerConnection(works(4), beats(70))], /^problem: /],
  'a hang after two moves': [[writer(70), consumerConnection(works(3), beats(70))], /^notice: /],
  'a hang that ends after a minute': [
    [writer(70), consumerConnection(works(10), beats(70), commitsAll(70))],
    /^problem: .* Then the group resumed\.$/,
  ],
  'a consumer that commits each record 70 seconds after it was written': [
    [
      writer(80),
      consumerConnection(
        commitsLate(9, () => 70),
        beats(80),
      ),
    ],
    /^notice: .* It commits records about 70 s after they were written\..* as it is in a retry topic\.$/m,
  ],
  'a consumer that works off the records of a hang': [
    [
      writer(80),
      consumerConnection(
        commitsLate(40, (n) => 70 - 0.8 * n),
        beats(80),
      ),
    ],
    /^problem: .* usually advances within 1 s.* Then the group resumed\.$/m,
  ],
  'a consumer that gives up its Fetch before the wait is over': [
    [writer(100), consumerConnection(works(2), beats(100)), givesUp(2, 32.2)],
    /^problem: .* hold a Fetch for up to 1 min, but closed the connection after 30 s without a response\. .* fetch wait\.$/,
  ],
  'a consumer that closes its connection during a short Fetch': [
    [writer(100), consumerConnection(works(2), beats(100)), givesUp(2, 6)],
    /^notice: .* stayed in the group\. The capture is too short/,
  ],
  'a hang of a member that is then removed': [
    [writer(70), consumerConnection(works(10), beats(69), heartbeat(70, 'member-1', UNKNOWN_MEMBER_ID))],
    /^problem: .* The coordinator removed client "reader" from the group\.$/m,
  ],
  'a hang that goes on after the member has joined again': [
    [
      writer(100),
      consumerConnection(
        works(10),
        heartbeat(20, 'member-1', UNKNOWN_MEMBER_ID),
        join(21, 2, 'member-2'),
        changed(sync(22, 'member-2', [0]), { generationId: 2 }),
        offsetFetch(23, endAt(9)),
        changed(heartbeat(100, 'member-2'), { generationId: 2 }),
      ),
    ],
    /^problem: .* "reader".* joined the group during that time\.$/m,
  ],
  'a hang that ends long after another member has joined': [
    [
      writer(100),
      consumerConnection(works(10), leave(10)),
      connectionOnPort(
        'successor',
        1,
        join(30, 2, 'member-2'),
        offsetFetch(31, endAt(9)),
        changed(commitsAll(99), { memberId: 'member-2' }),
      ),
    ],
    /for 89.5 s.* Then the group resumed\./,
  ],
  'a hang whose end the capture does not show': [
    [writer(100), consumerConnection(works(10)), exporter(endAt(9), 40), run(1, 99, 'member-2', 1)],
    /for 30 s.* The group resumed at an unknown time within the next 59.5 s\./,
  ],
  'a hang during which the member gets a new epoch': [
    [
      writer(100),
      consumerConnection(
        leaders(0, [1, 1]),
        epoch(0, { from: 0, to: 1, partitions: [0] }),
        works(10),
        epoch(20, { from: 1, to: 2 }),
        epoch(100, { from: 2, to: 2 }),
      ),
    ],
    /^problem: .* for 90 s.* stayed in the group\.$/,
  ],
  'a partition that the member lacked for one epoch': [
    [
      writer(100),
      consumerConnection(
        leaders(0, [1, 1]),
        epoch(0, { from: 0, to: 1, partitions: [0] }),
        works(10),
        epoch(20, { from: 1, to: 2, partitions: [1] }),
        epoch(99, { from: 2, to: 3, partitions: [0] }),
        epoch(100, { from: 3, to: 3 }),
      ),
    ],
    MAY_LACK_COMMITS,
  ],
  'a reader without commits that fetches nothing for a minute after its backlog': [
    [writer(71), consumerConnection(reads(10.2, { offset: 0, count: 110, highWatermark: 110 }))],
    /^notice: .* stopped fetching .* still processing the records that it fetched earlier\.$/,
  ],
  'a reader without commits that fetches nothing for less': [
    [writer(70), consumerConnection(reads(10.2, { offset: 0, count: 110, highWatermark: 110 }))],
    null,
  ],
  'hangs of different lengths in two partitions': [
    [
      writer(100, 1, [0, 1]),
      consumerConnection(
        works(10),
        everySecond(30, (n) => commitsOther(n + 0.6, endAt(n))),
        everySecond(10, (n) => commitsOther(n + 100.6, endAt(99) + n)),
        everySecond(10, (n) => commits(n + 100.7, endAt(99) + n)),
        beats(100),
      ),
    ],
    /^problem: .* partitions 0 and 1 of topic "orders" for up to 90.7 s/,
  ],
  'a commit that the capture lost': [
    without('lost', writer(70), numbered(consumerConnection(works(10), changed(commitsAll(20), { groupInstanceId: 'lost' }), beats(70)))),
    MAY_LACK_COMMITS,
  ],
  'a hang, up to the first packet that the capture lost': [
    without('lost', writer(100), numbered(consumerConnection(works(10), heartbeat(85, 'lost'), beats(100)))),
    /^problem: .* for (6\d|70)[.\d]* s/,
  ],
  'a slow poll that is late by less than three times': [
    [writer(175), consumerConnection([0, 30, 60, 90].map(commitsAll), beats(175))],
    null,
  ],
  'a slow poll that is later': [
    [writer(180), consumerConnection([0, 30, 60, 90].map(commitsAll), beats(180))],
    /^problem: .*usually advances within 30 s/,
  ],
  'one of two members with one client id': [
    [
      writer(70, 1, [0, 1]),
      consumerConnection(works(10), beats(70)),
      connectionOnPort(
        'reader',
        1,
        everySecond(70, (n) => changed(commitsOther(n + 0.5, endAt(n)), { memberId: 'b' })),
      ),
    ],
    /^problem: .* partition 0 .* Client "reader" \(10.0.0.9:40000\) stayed in the group\.$/,
  ],
  'a paused partition': [
    [
      writer(70, 1, [0, 1]),
      consumerConnection(
        works(10),
        everySecond(71, (n) => commitsOther(n + 0.6, endAt(n))),
      ),
    ],
    /^problem: .* partition 0 .* went on with other partitions\.$/,
  ],
  'a partition that waits for the backlog of another': [
    [
      writer(70, 1, [0, 1]),
      consumerConnection(
        works(10),
        everySecond(71, (n) => commitsOther(n + 0.6, n)),
      ),
    ],
    /^problem: Group "billing" fell [^\n]*$/,
  ],
  'a partition that went to a member outside the capture': [
    [
      writer(70),
      consumerConnection(
        works(10),
        changed(join(10, 2), { memberId: 'member-1' }),
        changed(sync(10.5, 'member-1', [1]), { generationId: 2 }),
        beats(70),
      ),
    ],
    MAY_LACK_COMMITS,
  ],
  'an assigned partition that is never committed': [
    [
      writer(70, 1, [0, 1]),
      consumerConnection(
        join(0, 1),
        sync(0.2, 'member-1', [0, 1]),
        offsetFetch(0.3, 0),
        everySecond(71, (n) => commitsOther(n + 0.6, endAt(n))),
      ),
    ],
    /^problem: .* from offset 0 in partition 0 of topic "orders" /,
  ],
  'a hang since before the capture, for under two minutes': [
    [writer(120, 10), consumerConnection(beats(120)), exporter(0, 1, 120)],
    /^notice: .*"reader" in the group, but no successful commit in these partitions\. The capture is too short/,
  ],
  'a hang since before the capture, for longer': [[writer(120, 10), consumerConnection(beats(120)), exporter(0, 1, 122)], /^problem: /],
  'a group that nobody uses, for under five minutes': [[writer(290, 10), exporter(0, 1, 290)], null],
  'a group that nobody uses, for longer': [[writer(400, 10), exporter(0, 1, 400)], MAY_LACK_COMMITS],
  'a member that fetches for 119 seconds without a commit': [fetchesFor(119), /^notice: .*"reader" stayed .* just commits rarely\.$/],
  'a member that fetches for longer': [fetchesFor(121), /^problem: .*"reader" stayed in the group, which was still fetching\.$/],
  'a sink task that fetches for 149 seconds without a commit': [fetchesFor(149, SINK_TASK), null],
  'a sink task that fetches for longer': [fetchesFor(151, SINK_TASK), /^notice: .* just commits rarely\.$/],
  'a partition without any commit, while another member commits': [
    [
      writer(130, 1, [0, 1]),
      consumerConnection(beats(130)),
      connectionOnPort(
        'other',
        1,
        everySecond(130, (n) => changed(commitsOther(n + 0.5, endAt(n)), { memberId: 'b' })),
      ),
    ],
    /^problem: .* in partition 0 .* at least 1,3\d\d records\. .* but client "reader" committed nothing\.$/,
  ],
  'a member that still fetches, but sends nothing to its coordinator': [
    [
      writer(40),
      consumerConnection(
        works(10),
        everySecond(30, (n) => keepsUp(n + 10)),
      ),
    ],
    MAY_BE_TAKEN_OVER,
  ],
  'a job that drains and leaves': [
    [writer(400, 10), consumerConnection(join(0, 1), works(1), leave(2))],
    /^notice: .* a job that will run again\.$/,
  ],
  'the time between two runs of a job': [
    [writer(400, 5), run(0, 20, 'first'), exporter(endAt(24), 150, 319), run(1, 320, 'second')],
    /^notice: .* Then the group resumed\. .* a scheduled job\.$/,
  ],
  'the time between two runs of a service': [
    [writer(400, 5), run(0, 0, 'first', 70), exporter(endAt(69), 150, 319), run(1, 320, 'second')],
    /^problem: .* Then the group resumed\.\nnotice: .* left the group\.[^\n]*$/,
  ],
  'a service that leaves after 59 seconds': [
    [writer(130), consumerConnection(works(59), leave(59.5))],
    /^notice: .* a job that will run again\.$/,
  ],
  'a service that leaves after a minute': [
    [writer(130), consumerConnection(works(61), leave(61))],
    /^problem: .* "reader" left the group\.$/,
  ],
  'a member that is killed': [[writer(40), consumerConnection(works(5))], /^notice: .* fell silent/],
  'a member whose partition a consumer of no known group takes over': [
    [writer(40), consumerConnection(works(5)), connectionOnPort('successor', 1, everySecond(40, keepsUp).slice(10))],
    MAY_BE_TAKEN_OVER,
  ],
  'a member that is killed before a rebalance': [
    [writer(40), consumerConnection(works(5)), connectionOnPort('successor', 1, join(10, 2, 'member-2'))],
    MAY_BE_TAKEN_OVER,
  ],
  'a member that is killed while a monitor lists its offset': [
    [writer(40), consumerConnection(works(5)), connectionOnPort('successor', 1, join(10, 2, 'member-2')), exporter(endAt(4), 40)],
    /^notice: .* fell silent/,
  ],
  'a pause in one partition while the consumer works on the backlog of another': [
    [
      writer(130, 1, [0, 1]),
      consumerConnection(
        works(10),
        everySecond(131, (n) => commitsOther(n + 0.6, n)),
        commitsAll(130),
      ),
    ],
    /^problem: Group "billing" fell [^\n]*$/,
  ],
  'a hang that ends after two moves': [[writer(70), consumerConnection(works(2), beats(70), commitsAll(70))], null],
  'a group that waits for a transaction of over a minute': [
    [consumerConnection(works(10), waitsAt(10, 100), waitsAt(75, 100), beats(75))],
    /^notice: A transaction has been open .*\nnotice: Group "billing" did not advance /,
  ],
  'restarts at the last record, which is never committed': [restarts((at) => offsetFetch(at, 9)), /^problem: .* is stuck at offset 9 /m],
  'restarts at the last record, whose own offset is committed': [restarts((at) => commits(at, 9)), /^(?!.* stuck ).* one too low/s],
  'an offset above a recent high watermark': [
    [consumerConnection(listOffsets(1, { timestamp: -1, offset: 125 }), outOfRange(2, 126))],
    /beyond the log end, which is at 125/,
  ],
  'an offset above an old high watermark': [
    [consumerConnection(listOffsets(1, { timestamp: -1, offset: 125 }), outOfRange(61, 126))],
    /does not show whether/,
  ],
  'a transaction of two minutes': [[consumerConnection(waitsAt(0, 50), waitsAt(120, 50))], /^notice: .* commits that rarely\.$/],
  'a longer transaction': [[consumerConnection(waitsAt(0, 50), waitsAt(121, 50))], /^problem: A transaction has been open/],
  'regular long transactions': [
    [consumerConnection(waitsAt(0, 9), waitsAt(50, 9), waitsAt(51, 50), waitsAt(200, 50))],
    /^notice: .* was open for at least 50 s\.$/,
  ],
  'a transaction thrice as long as the only one before': [
    [consumerConnection(waitsAt(0, 9), waitsAt(20, 9), waitsAt(21, 50), waitsAt(82, 50))],
    /^notice: .* commits that rarely\.$/,
  ],
  'a transaction of a minute after several of a few seconds': [
    [consumerConnection(...[0, 1, 2, 3, 4].map((n) => [waitsAt(5 * n, n), waitsAt(5 * n + 4, n)]), waitsAt(25, 50), waitsAt(86, 50))],
    /^problem: /,
  ],
  'a reset of an empty group': [
    [connectionOnPort('tool', 0, describes, offsetFetch(1, 120), setsOffset(2, 500))],
    /120 to 500, so the group skips up to 380 records\.$/,
  ],
  'a rewind': [
    [connectionOnPort('tool', 0, offsetFetch(1, 120), setsOffset(2, 0))],
    /120 to 0, so the group reads up to 120 records again\.$/,
  ],
  'a reset under the client id of a member': [
    [consumerConnection(leave(0)), connectionOnPort('reader', 1, setsOffset(2, 0))],
    /reset the offsets/,
  ],
  'a commit of a consumer that assigns its partitions': [[consumerConnection(offsetFetch(1, 120), setsOffset(2, 500))], null],
  'offsets that a mirror keeps in sync': [[connectionOnPort('mirror', 0, describes, setsOffset(1, 5), setsOffset(61, 9))], null],
  'a purge by a foreign-key join': [[consumerConnection(purges('app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic'))], null],
  'a purge by a named foreign-key join': [[consumerConnection(purges('app-prices-subscription-registration-topic'))], null],
  'a topic deleted within the first minute': [[deletesAt(59)], /^notice: .* begins too late to tell/],
  'a topic deleted later': [[deletesAt(60)], /^problem: /],
  'a topic deleted on a new connection': [[deletesAt(5, true)], /^problem: /],
  'a topic deleted that another client uses': [[writer(1), deletesAt(5)], /^problem: /],
  'a purge of another topic': [[consumerConnection(purges('subscription-topic'))], /^problem: .* deleted records/],
};

for (const [title, [capture, expected]] of Object.entries(cases)) {
  test(`${title} is ${expected === null ? 'not reported' : 'reported'}`, async (t) => {
    const findings = (await findingsIn(capture)).filter(({ resourceName }) => resourceName !== undefined);
    const text = findings.map((finding) => `${finding.severity}: ${finding.text}`).join('\n');
    t.regex(text, expected ?? /^$/);
  });
}

for (const title of ['a hang that ends after a minute', 'a hang that ends long after another member has joined']) {
  test(`the evidence of ${title} is a commit of the member that hung`, async (t) => {
    const capture = captureOf(...((cases[title]?.[0] ?? []) as ScriptedConnection[]));
    const [stall] = await analysed(capture);
    const exchanges = await Array.fromAsync(dissect(capture, { apis: 'all' }));
    const cited = exchanges.find(({ requestFrame }) => requestFrame?.packet === stall?.linked.finding.proof?.number);
    t.like(cited, { apiName: 'OffsetCommit', clientId: 'reader' });
  });
}
