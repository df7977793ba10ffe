import test from 'ava';
import { HandshakeMessages } from '../../../src/pipeline/tls/handshake-messages.ts';

test('messages are read whole wherever the records end, although the buffer of the records is reused', (t) => {
  const bytes = Buffer.from('0b000003a1a2a3' + '14000002b1b2', 'hex');
  for (let size = 1; size <= bytes.length; size++) {
    const messages = new HandshakeMessages();
    const record = new Uint8Array(1 + size);
    const found: string[] = [];
    for (let at = 0; at < bytes.length; at += size) {
      const length = bytes.copy(record, 1, at, at + size);
      messages.read(record.subarray(1, 1 + length), (type, body) => found.push(`${type} ${body.toString('hex')}`));
    }
    t.deepEqual(found, ['11 a1a2a3', '20 b1b2']);
  }
});
