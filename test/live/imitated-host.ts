// A host with a broker, and a container with a Java client, with the user, paths, addresses and port of docs/tls.md.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JAVA, Namespaces, TIMEOUT_MS } from './namespaces.ts';
import { type Running, until } from './running.ts';

/** Each network thread has its own TLS sessions. With only one, a client that reconnects always resumes its session. */
const SERVER_PROPERTIES = `node.id=1
process.roles=broker,controller
controller.quorum.voters=1@127.0.0.1:9094
controller.listener.names=CONTROLLER
listeners=SSL://10.0.0.1:9093,CONTROLLER://127.0.0.1:9094
listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT
inter.broker.listener.name=SSL
num.network.threads=1
log.dirs=/tmp/data
log.cleaner.dedupe.buffer.size=2097152
ssl.keystore.type=PEM
ssl.keystore.location=broker.pem
ssl.truststore.type=PEM
ssl.truststore.location=certificate.pem
`;

/** `docker` knows one container. Of the image that `docker run` names, only its programs matter, and the real host has them too. */
const STAND_INS = {
  docker: `pid=$(pgrep -u kafka -f KeepDescribing)
path() { echo "$1" | sed "s|^app:|/proc/$pid/root|"; }
case "$1 $2" in
  cp*) exec cp "$(path "$2")" "$(path "$3")" ;;
  'exec app') shift 2; exec nsenter -t "$pid" -n -m -p sudo -u kafka "$@" ;;
  run*) while [ "$1" != nicolaka/netshoot ]; do shift; done; shift; exec nsenter -t "$pid" -n "$@" ;;
  *) exit 2 ;;
esac`,
};

export class ImitatedHost extends Namespaces {
  #client: Running | null = null;

  /** `folder` becomes the working directory of all commands. */
  constructor(folder: string) {
    super(folder, { serverProperties: SERVER_PROPERTIES, client: 'KeepDescribing.java', standIns: STAND_INS });
    const pem = (name: string) => readFileSync(join('test', 'data', 'tls', `rsa.${name}.pem`), 'utf8');
    writeFileSync(join(folder, 'broker.pem'), pem('key') + pem('cert'));
    writeFileSync(join(folder, 'certificate.pem'), pem('cert'));
  }

  /** Starts the broker and then the client, and returns when the client is connected. */
  async start(): Promise<void> {
    await this.setUp('ip link add name outer type veth peer name inner; ip address add 10.0.0.1/24 dev outer; ip link set outer up');
    await this.startBroker(9093);
    this.#client = this.run(`ip netns add app; ip link set inner netns app
      ip -n app address add 10.0.0.5/24 dev inner; ip -n app link set inner up
      exec ip netns exec app unshare --mount --pid --fork --mount-proc sh -ec "mount -t tmpfs tmpfs /tmp
        exec sudo -u kafka ${JAVA} KeepDescribing.java 10.0.0.1:9093 certificate.pem"`);
    await this.described();
  }

  /** Waits until the client has got some more responses. */
  async described(): Promise<void> {
    const count = () => this.#client?.words.match(/described/g)?.length ?? 0;
    const wanted = count() + 5;
    await until(
      () => `the client: ${this.#client?.words}`,
      () => count() >= wanted,
      TIMEOUT_MS,
    );
  }
}
