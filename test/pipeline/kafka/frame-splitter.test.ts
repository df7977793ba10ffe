import test from 'ava';
import { noPosition } from '../../../src/pipeline/capture/packet.ts';
import { BufferPool } from '../../../src/pipeline/kafka/buffer-pool.ts';
import { type FrameConsumer, FrameSplitter, FrameUse } from '../../../src/pipeline/kafka/frame-splitter.ts';
import { frame } from '../../helpers/kafka-script.ts';

const HEADER_BYTES = 8;
const FRAME = frame(Buffer.from('0123456789abcdef'));

/** A splitter whose consumer keeps each whole frame, and the cause of each damaged one. */
function recordingSplitter(use: FrameUse = FrameUse.collect) {
  const results: (Uint8Array | string)[] = [];
  const consumer: FrameConsumer = {
    headerBytes: () => HEADER_BYTES,
    onHeader: () => use,
    onFrame: (bytes, start, end, { ownsBytes }) => results.push(ownsBytes ? bytes : bytes.slice(start, end)),
    onDamagedFrame: (_bytes, _start, _end, _frame, cause) => results.push(cause),
    onDamagedHeader: (_bytes, _start, _end, _frame, cause) => results.push(cause),
    onDesync: () => results.push('desync'),
  };
  const splitter = new FrameSplitter(consumer, new BufferPool());
  const send = (bytes: Uint8Array) => splitter.data(bytes, 0, bytes.length, noPosition());
  return { splitter, send, results };
}

test('a frame that is split at any byte is open until its end, and is then passed on with exactly its bytes', (t) => {
  for (let at = 1; at < FRAME.length; at++) {
    const { splitter, send, results } = recordingSplitter();
    send(FRAME.subarray(0, at));
    t.true(splitter.isInFrame);

    send(FRAME.subarray(at));
    t.false(splitter.isInFrame);
    t.deepEqual(results, [FRAME]);
  }
});

for (const { title, from, until, isNextKnown } of [
  { title: 'inside a body', from: 10, until: 15, isNextKnown: true },
  { title: 'up to the end of a frame', from: 10, until: FRAME.length, isNextKnown: true },
  { title: 'just after a size prefix', from: 4, until: 15, isNextKnown: true },
  { title: 'beyond the end of a frame', from: 10, until: FRAME.length + 1, isNextKnown: false },
  { title: 'inside a size prefix', from: 3, until: 4, isNextKnown: false },
]) {
  test(`after a gap ${title}, the start of the next frame is ${isNextKnown ? 'known' : 'unknown'}`, (t) => {
    const { splitter, send, results } = recordingSplitter();
    send(FRAME.subarray(0, from));
    t.is(splitter.gap(until - from, 'gap'), isNextKnown);
    t.is(splitter.bytesToSkip, isNextKnown ? FRAME.length - until : 0);
    t.deepEqual(results, ['gap']);
  });
}

test('an evicted frame is reported and freed, and the next frame is read', (t) => {
  const { splitter, send, results } = recordingSplitter();
  send(FRAME.subarray(0, 10));
  splitter.evict();
  t.deepEqual(results, ['evicted']);
  t.is(splitter.keptBytes, 0);

  send(FRAME.subarray(10));
  send(FRAME);
  t.deepEqual(results.at(-1), FRAME);
});

test('a frame that exceeds the limit even without its records is reported as too large', (t) => {
  const { splitter, send, results } = recordingSplitter({ steps: [], maxBytes: 10 });
  send(FRAME.subarray(0, 15));
  t.deepEqual(results, ['frame-too-large']);
  t.is(splitter.bytesToSkip, FRAME.length - 15);
});
