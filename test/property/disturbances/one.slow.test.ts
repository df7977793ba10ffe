import { SCENES, testDisturbances } from './check.ts';
import { BROKER } from './scenes.ts';

testDisturbances(SCENES, 1);

testDisturbances(
  {
    'TLS 1.2 with a client certificate': { version: 'TLSv1.2', hasClientCertificate: true },
    'TLS 1.3 with a client certificate': { version: 'TLSv1.3', hasClientCertificate: true },
    'TLS 1.2 that the broker refuses': { version: 'TLSv1.2', hasClientCertificate: true, lacksKeyLog: true, refusedBy: BROKER },
  },
  1,
);
