import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import { blocksMarked } from '../docs/commands.ts';
import { whyMissing } from '../helpers/maven.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { rsa } from '../helpers/tls-recording.ts';
import { ImitatedHost } from './imitated-host.ts';
import { printing, whyNoNamespaces } from './namespaces.ts';
import { Running, until } from './running.ts';

function recipe(title: string, whyNot: string | null, implementation: (t: ExecutionContext) => Promise<void>): void {
  if (whyNot === null) test(title, implementation);
  else test.skip(`${title} (skipped: ${whyNot})`, implementation);
}

function printed(document: string, pattern: RegExp): string {
  const found = pattern.exec(readFileSync(document, 'utf8'))?.[1];
  if (found === undefined) throw new Error(`${document} lacks ${pattern}`);
  return found;
}

async function listen(t: ExecutionContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/**
 * Two ways to use OpenSSL: Python loads it with dlopen, whereas the openssl command is linked against it, as kcat is. `-E` prevents Python
 * from writing a key log itself.
 */
const tlsClients = {
  python3: `-E -c 'import socket, ssl; ssl.SSLContext().wrap_socket(socket.create_connection(("127.0.0.1", PORT))).recv(1)'`,
  openssl: 's_client -quiet -connect 127.0.0.1:PORT',
};
for (const [program, args] of Object.entries(tlsClients)) {
  recipe(`keylog.c of docs/tls.md logs the secrets of ${program}`, whyMissing('cc') ?? whyMissing(program), async (t) => {
    const folder = scratchFolder(t);
    const secrets: string[] = [];
    const server = createTlsServer(rsa, (socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(),
    );
    const port = await listen(
      t,
      server.on('keylog', (line) => secrets.push(line.toString().trim())),
    );
    writeFileSync(join(folder, 'keylog.c'), printed('docs/tls.md', /^```c\n(.*?)^```/ms));
    const script = `${printed('docs/tls.md', /^```sh test\n(cc -shared.*\n.*) kcat /m)} ${program} ${args.replace('PORT', String(port))}`;
    const { code, stderr } = await runScript(script, {}, folder);
    t.is(code, 0, stderr);
    t.deepEqual(readFileSync(join(folder, 'client.keys'), 'utf8').trim().split('\n').sort(), secrets.sort());
  });
}

const mayCapture = process.getuid?.() === 0 && spawnSync('tcpdump', ['-i', 'lo', '-L']).status === 0;
for (const document of ['docs/capturing.md', 'docs/fleet/README.md']) {
  recipe(`the tcpdump -G of ${document} survives its rotations`, mayCapture ? null : 'needs root and tcpdump', async (t) => {
    const folder = scratchFolder(t);
    mkdirSync(join(folder, 'hosts', 'broker-1'), { recursive: true });
    const port = await listen(
      t,
      createServer((socket) => socket.end()),
    );
    // Uses the options from the document, but rotates every second. The interface and the filter always come from this test.
    const options = printed(document, /^```sh live\n.*tcpdump -i any ((?:-[BGZw] \S+ )+)'port 9092'\n```$/m);
    const args = options
      .replace(/-G \d+/, '-G 1')
      .replaceAll("'", '')
      .trim()
      .split(' ');
    const tcpdump = new Running('tcpdump', ['-i', 'lo', ...args, `tcp port ${port}`], { cwd: folder });
    const hasRotated = async () => {
      await once(connect(port, '127.0.0.1').resume(), 'close');
      return tcpdump.hasEnded || readdirSync(folder, { recursive: true }).filter((name) => name.includes('.pcap')).length >= 3;
    };
    await until(() => `rotations: ${tcpdump.words}`, hasRotated, 60_000);
    t.false(tcpdump.hasEnded, tcpdump.words);
    await tcpdump.stop();
  });
}

recipe('the recipes of docs/tls.md decrypt clients that were already connected', whyNoNamespaces(), async (t) => {
  const folder = scratchFolder(t);
  const [download = '', ...steps] = blocksMarked(readFileSync('docs/tls.md', 'utf8'), 'sh live');
  t.is(steps.length, 10);
  t.like(await runScript(download, {}, folder), { code: 0 });
  const host = new ImitatedHost(folder);
  t.teardown(() => host.stop());
  await host.start();
  while (steps.length > 0) {
    const [attach = '', capture = '', reconnect = '', copy = '', read = ''] = steps.splice(0, 5);
    await host.run(attach).succeeded();
    const tcpdump = host.run(capture);
    await printing(tcpdump, 'listening on');
    await host.described();
    await host.run(reconnect).succeeded();
    await host.described();
    await host.described();
    // Ctrl-C signals the whole process group.
    process.kill(-(tcpdump.child.pid as number), 'SIGINT');
    await tcpdump.ended();
    await host.run(copy).succeeded();
    const { stdout, stderr } = await runScript(read.replace('kafka-dissect', 'kafka_dissect'), {}, folder);
    // The client with TLS 1.2 resumes its session, so the manual says to restart it.
    t.deepEqual(new Set(stdout.match(/(?<="clientId":")[^"]+/g)), new Set(['TLSv1.3']), stderr);
    t.regex(stderr, /start the key log, then restart the client/);
  }
});
