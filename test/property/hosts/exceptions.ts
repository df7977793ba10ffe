// The exceptions to the law of law.ts. In each, the part has nothing that tells it from a capture of the fault that it reports.

const EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  // A proxy offers a version that its broker lacks, and closes the connection at the first Metadata request. So does a SASL listener.
  'test/data/answers/connections/proxy-promises-too-much.pcap': ['10.30.1.22: problem login-wanted'],
  // The retention had been raised a second earlier, through another broker.
  'test/data/config-costs/lost-update.pcap.gz': ['10.7.0.1: problem retention-cut'],
  // The controller is really gone. The whole lists these refusals only as an unexplained failure, since no broker uses that port.
  'test/data/findings/controller-is-gone.pcap.gz': ['10.78.0.19: problem connection-refused'],
  // The broker lost its leaderships in an election, and was killed seconds later.
  'test/data/findings/killed-after-an-election.pcap.gz': ['127.0.10.2: probable cause of broker-stopped'],
  // A cut of the retention was undone through another broker before the next read. That looks like a broker that has yet to apply it.
  'test/data/outcomes/purge-twice.pcap.gz': ['127.17.0.3: problem change-without-effect'],
  // The part has nothing but refused connections, as with a wrong address in bootstrap.servers.
  'test/data/routine/broker-is-starting.pcap.gz': ['10.94.0.13: problem connection-refused'],
};

/** The violations that a recording is known to have, as `HOST: CLAIM`. */
export function exceptionsOf(path: string): readonly string[] {
  return EXCEPTIONS[path] ?? [];
}
