import { ordersMetadata } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { fetchExchange } from '../../../helpers/traffic-lab.ts';
import { app, coordinator, DENIED, shop, write } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';

const followerFetch = (errorCode: number) => fetchExchange(1, {}, { 'orders-0': { errorCode } }, { fields: { replicaId: 2 } });

export const scenes: readonly Scene[] = [
  {
    code: 'right-missing',
    about: 'many clients that lack one ACL are one finding',
    trigger: Array.from({ length: 30 }, (_, index) => app(index, write(1, DENIED))),
    expected:
      /^problem: Clients app-\* \(30 instances\).* WRITE on topic "orders".* "User:ANONYMOUS" \(no login\).* Produce.* 30 times with TOPIC_AUTHORIZATION_FAILED/,
    nearMiss: [shop(write(1))],
  },
  {
    code: 'right-missing',
    about: 'a group that only the request names',
    trigger: [shop(coordinator(1, { keyType: 0, errorCode: errorCodeOf('GROUP_AUTHORIZATION_FAILED') }))],
    expected:
      /^problem: Client "shop" is not allowed access to group "billing".* DESCRIBE.* FindCoordinator.* once with GROUP_AUTHORIZATION_FAILED.* needs READ/,
    nearMiss: [shop(coordinator(1, { keyType: 0, errorCode: errorCodeOf('COORDINATOR_NOT_AVAILABLE') }))],
  },
  {
    code: 'right-missing',
    about: 'a follower',
    trigger: [shop(followerFetch(DENIED))],
    expected: /^problem: Client "shop".* CLUSTER_ACTION on the cluster.* Fetch.* once with TOPIC_AUTHORIZATION_FAILED/,
    nearMiss: [shop(followerFetch(0))],
  },
  {
    code: 'right-missing',
    about: 'CREATE, for a topic known to be missing',
    trigger: [
      shop(
        ordersMetadata(1, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }),
        ordersMetadata(2, { errorCode: DENIED, allowAutoTopicCreation: true }),
      ),
    ],
    expected: /^problem: Client "shop".* CREATE on topic "orders".* Metadata.* once with TOPIC_AUTHORIZATION_FAILED/,
    nearMiss: [shop(ordersMetadata(1, { errorCode: errorCodeOf('UNKNOWN_TOPIC_OR_PARTITION') }))],
  },
];
