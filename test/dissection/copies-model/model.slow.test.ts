import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { type Action, type Manner, type Packet, PLACES, type Place, type Recording, record } from './histories.ts';
import { brokenLaws } from './laws.ts';

const USUAL: Manner = { secondsApart: 0.04, pipelined: 1, repeatsId: false, hasHandshake: true, hasBareAcks: true };
const MANNERS: Readonly<Record<string, Partial<Manner>>> = {
  'a busy client': {},
  'an idle client': { secondsApart: 30 },
  'one correlation id': { repeatsId: true },
  'no handshake': { hasHandshake: false },
  'no handshake and an idle client': { hasHandshake: false, secondsApart: 30 },
  'delayed ACKs': { hasBareAcks: false },
  'pipelined requests': { pipelined: 3 },
  'pipelined requests and an idle client': { pipelined: 2, secondsApart: 30, hasBareAcks: false },
  'pipelined requests and no handshake': { pipelined: 2, hasHandshake: false },
};

const SCRIPTS: readonly (readonly Action[])[] = [
  ['read', 'write', 'produce', 'refusal', 'produce'],
  ['write', 'produce', 'refusal', 'read'],
];
/** More than the requests that are compared on every connection. Only the packets of the last steps are lost. */
const LONG_SCRIPT: readonly Action[] = [...Array<Action>(20).fill('produce'), 'read', 'write', 'produce', 'refusal'];
const LONG_MANNERS: Readonly<Record<string, Partial<Manner>>> = {
  'a long script': {},
  'a long script in one burst': { pipelined: LONG_SCRIPT.length },
};

interface History {
  readonly title: string;
  readonly recording: Recording;
  readonly lost: readonly Packet[];
}

/** The recording without a loss, and without each of its packets from `firstLostStep` on. */
function historiesOf(place: Place, script: readonly Action[], manners: typeof MANNERS, firstLostStep = -1): History[] {
  return Object.entries(manners).flatMap(([name, manner]) => {
    const recording = record(place, script, { ...USUAL, ...manner });
    const losable = recording.packets.filter((packet) => packet.name !== null && packet.step >= firstLostStep);
    const title = `${name}, first ${script[0]}`;
    return [
      { title, recording, lost: [] },
      ...losable.map((packet) => ({ title: `${title}, without ${packet.name}`, recording, lost: [packet] })),
    ];
  });
}

for (const [name, place] of Object.entries(PLACES)) {
  test(`with ${name}, each exchange counts once and for its own client, whichever packet the capture lacks`, async (t) => {
    const short = SCRIPTS.flatMap((script) => historiesOf(place, script, MANNERS));
    const long = historiesOf(place, LONG_SCRIPT, LONG_MANNERS, LONG_SCRIPT.length - 4);

    const failures: string[] = [];
    for (const { title, recording, lost } of sweep([...short, ...long])) {
      const broken = await brokenLaws(recording, lost);
      if (broken.length > 0) failures.push(`${title}: ${broken.join('; ')}`);
    }
    t.deepEqual(failures, []);
  });
}
