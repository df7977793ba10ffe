// A broker in a container, which clients reach through a proxy on their own host: Docker's proxy for a published port, or a pod's sidecar.
// socat is both proxies.

import { JAVA, Namespaces } from './namespaces.ts';

const SERVER_PROPERTIES = `node.id=1
process.roles=broker,controller
controller.quorum.voters=1@127.0.0.1:9094
controller.listener.names=CONTROLLER
listeners=INTERNAL://172.18.0.2:9092,PUBLISHED://172.18.0.2:29092,CONTROLLER://127.0.0.1:9094
advertised.listeners=INTERNAL://172.18.0.2:9092,PUBLISHED://127.0.0.1:19092
listener.security.protocol.map=INTERNAL:PLAINTEXT,PUBLISHED:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=INTERNAL
log.dirs=/tmp/data
log.cleaner.dedupe.buffer.size=2097152
`;

/** Istio's user for the sidecar, whose own connections are not redirected. */
const SIDECAR_USER = 1337;
const IN_CONTAINER = 'ip netns exec container';
const IN_POD = 'ip netns exec pod';

const NETWORK = `connect() {
  ip netns add $1; ip link add name $1 type veth peer name eth0 netns $1
  ip address add $2.1/24 dev $1; ip link set $1 up
  ip -n $1 address add $2.2/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 link set lo up; ip -n $1 route add default via $2.1
}
connect container 172.18.0; connect pod 10.244.1
echo 1 > /proc/sys/net/ipv4/ip_forward
${IN_POD} nft 'add table ip mesh
  add chain ip mesh output { type nat hook output priority -100; }
  add rule ip mesh output tcp dport 9092 meta skuid != ${SIDECAR_USER} redirect to :15001'`;

/** `kubectl` knows one pod. Its ephemeral container has the programs of the real host. */
const STAND_INS = { kubectl: `[ "$1" = exec ] || exit 0; while [ "$1" != -- ]; do shift; done; shift; exec ${IN_POD} "$@"` };

const PLACES = {
  laptop: { prefix: '', bootstrap: '127.0.0.1:19092' },
  pod: { prefix: IN_POD, bootstrap: '172.18.0.2:9092' },
};
export type Place = keyof typeof PLACES;

export class ProxiedHosts extends Namespaces {
  constructor(folder: string) {
    super(folder, { serverProperties: SERVER_PROPERTIES, client: 'ChangeAndTransfer.java', standIns: STAND_INS });
  }

  /** Returns when the broker and both proxies listen. */
  async start(): Promise<void> {
    await this.setUp(NETWORK);
    const relay = (port: number, target: string) => `socat TCP4-LISTEN:${port},bind=127.0.0.1,fork,nodelay TCP4:${target},nodelay`;
    await this.listening(19092, this.run(`exec ${relay(19092, '172.18.0.2:29092')}`));
    await this.listening(15001, this.run(`exec ${IN_POD} sudo -u ${SIDECAR_USER} ${relay(15001, '172.18.0.2:9092')}`), IN_POD);
    await this.startBroker(9092, IN_CONTAINER);
  }

  /** Runs `ChangeAndTransfer.java` with a topic that is named after the place. */
  runClients(place: Place, records: number): Promise<void> {
    const { prefix, bootstrap } = PLACES[place];
    return this.run(`${prefix} ${JAVA} ChangeAndTransfer.java ${bootstrap} ${place} ${records}`).succeeded();
  }

  /** Sends one datagram to the place's own DNS port. Nothing listens there, so the kernel replies with ICMP. */
  sendToDnsPort(place: Place): Promise<void> {
    return this.run(`echo query | ${PLACES[place].prefix} socat -u - UDP4-SENDTO:127.0.0.1:53`).succeeded();
  }
}
