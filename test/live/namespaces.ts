// A host made of Linux namespaces. The manual's commands run there unchanged, and can't reach the processes or sockets of the real host.

import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { QUICK_JAVA } from '../helpers/maven.ts';
import { kafkaLibraries } from './libraries.ts';
import { Running, until } from './running.ts';

export const TIMEOUT_MS = 180_000;
export const JAVA = `java -Xmx256m ${QUICK_JAVA.join(' ')} -cp '/run/libraries/*'`;
const NEW_NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--mount-proc'];
const SUDO = '[ "$1" != -u ] || { user=$2; shift 2; exec setpriv --reuid "$user" --regid 65534 --clear-groups "$@"; }; exec "$@"';

interface HostFiles {
  readonly serverProperties: string;
  /** The name of a file in `test/live/clients`. */
  readonly client: string;
  /** Shell scripts that replace programs, by name. */
  readonly standIns: Readonly<Record<string, string>>;
}

/** `programs` are needed in addition to those that every such host needs. */
export function whyNoNamespaces(...programs: readonly string[]): string | null {
  const script = `ip link add type veth; for each in ss nsenter setpriv pgrep tcpdump java mvn ${programs.join(' ')}; do command -v $each; done`;
  const { status } = spawnSync('unshare', [...NEW_NAMESPACES, 'sh', '-ec', script]);
  return status === 0 ? null : `needs ${['root', 'namespaces', 'iproute2', 'tcpdump', ...programs].join(', ')}, Java and Maven`;
}

export class Namespaces {
  /** The first process in the namespaces. It ends with its stdin, and the kernel then kills all others. */
  readonly #init: Running;

  /** `folder` becomes the working directory of all commands. */
  constructor(folder: string, { serverProperties, client, standIns }: HostFiles) {
    writeFileSync(join(folder, 'server.properties'), serverProperties);
    writeFileSync(join(folder, 'passwd'), `${readFileSync('/etc/passwd', 'utf8')}kafka:x:9092:65534::/tmp:/bin/sh\n`);
    copyFileSync(join('test', 'live', 'clients', client), join(folder, client));
    mkdirSync(join(folder, 'bin'));
    for (const [name, script] of Object.entries({ sudo: SUDO, ...standIns }))
      writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    chmodSync(folder, 0o755);
    const setup = `mount -t tmpfs -o mode=755 tmpfs /run; mkdir /run/work /run/libraries
      mount --bind "$1" /run/work; cp "$2"/*.jar /run/libraries; mount --bind /run/work/passwd /etc/passwd; mount -t tmpfs tmpfs /tmp
      ip link set lo up; echo ready; exec cat`;
    const words = [...NEW_NAMESPACES, 'sh', '-ec', setup, 'sh', folder, dirname(kafkaLibraries('4.3.0'))];
    this.#init = new Running('unshare', words).keepStdout();
  }

  /** Waits until the namespaces exist, and runs a script in them. Call this before anything else is run. */
  protected async setUp(script: string): Promise<void> {
    await printing(this.#init, 'ready');
    await this.run(script).succeeded();
  }

  /** Returns when the broker listens on `port`. `prefix` is a command that enters the broker's network namespace. */
  protected async startBroker(port: number, prefix = ''): Promise<void> {
    const broker = this.run(`sudo -u kafka ${JAVA} kafka.tools.StorageTool format -t MkU3OEVBNTcwNTJENDM2Qg -c server.properties
      exec ${prefix} sudo -u kafka ${JAVA} kafka.Kafka server.properties`);
    await this.listening(port, broker, prefix);
  }

  /** Waits until a port is open. Throws if `server` ends before that. */
  protected listening(port: number, server: Running, prefix = ''): Promise<void> {
    return printing(this.run(`until ${prefix} ss -Hltn sport = ${port} | grep .; do sleep 0.5; done`), String(port), server);
  }

  /** Starts a script as root on the host. Like a command in a terminal, it has a process group of its own. */
  run(script: string): Running {
    const { pid } = this.#init.child;
    const namespaces = [`--net=/proc/${pid}/ns/net`, `--mount=/proc/${pid}/ns/mnt`, `--pid=/proc/${pid}/ns/pid_for_children`];
    const env = { PATH: `/run/work/bin:${process.env['PATH']}`, USER: 'root' };
    return new Running('nsenter', [...namespaces, 'bash', '--norc', '-ec', `cd /run/work\n${script}`], {
      env,
      detached: true,
    }).keepStdout();
  }

  async stop(): Promise<void> {
    this.#init.child.stdin?.end();
    await this.#init.ended();
  }
}

/** Waits until a process prints the text. Throws if `needed` ends before that. */
export function printing(running: Running, text: string, needed = running): Promise<void> {
  const isPrinted = () => {
    if (running.words.includes(text)) return true;
    if (needed.hasEnded) throw new Error(`it ended: ${needed.words}`);
    return false;
  };
  return until(() => `"${text}": ${needed.words}`, isPrinted, TIMEOUT_MS);
}
