import { testDisturbances } from './check.ts';
import { BROKER, CLIENT } from './scenes.ts';

const TLS_1_2 = { version: 'TLSv1.2' } as const;
const TLS_1_3 = { version: 'TLSv1.3' } as const;
const SINGLE_RECORDS = { hasClientCertificate: true, sendsRecordsSingly: true };
const SMALL_SEGMENTS = { hasClientCertificate: true, segmentBytes: 300 };

testDisturbances(
  {
    'TLS 1.2 with CBC': { ...TLS_1_2, cipher: 'ECDHE-RSA-AES128-SHA' },
    'TLS 1.2 with ChaCha20, and a segment for each record': { ...TLS_1_2, ...SINGLE_RECORDS, cipher: 'ECDHE-RSA-CHACHA20-POLY1305' },
    'TLS 1.2 in small segments': { ...TLS_1_2, ...SMALL_SEGMENTS },
    'TLS 1.2 without a key log': { ...TLS_1_2, ...SINGLE_RECORDS, lacksKeyLog: true },
    'TLS 1.2 that the client refuses': { ...TLS_1_2, ...SMALL_SEGMENTS, refusedBy: CLIENT },
    'TLS 1.2 that the broker refuses, with a key log': { ...TLS_1_2, ...SINGLE_RECORDS, refusedBy: BROKER },
    'TLS 1.3 with ChaCha20': { ...TLS_1_3, cipher: 'TLS_CHACHA20_POLY1305_SHA256' },
    'TLS 1.3 with a segment for each record': { ...TLS_1_3, ...SINGLE_RECORDS, cipher: 'TLS_AES_128_GCM_SHA256' },
    'TLS 1.3 in small segments': { ...TLS_1_3, ...SMALL_SEGMENTS },
    'TLS 1.3 without a key log': { ...TLS_1_3, lacksKeyLog: true },
    'TLS 1.3 that the client refuses': { ...TLS_1_3, refusedBy: CLIENT },
    'TLS 1.3 that the client refuses, without a key log': { ...TLS_1_3, ...SINGLE_RECORDS, lacksKeyLog: true, refusedBy: CLIENT },
  },
  1,
);

testDisturbances(
  {
    'TLS 1.2 with a client certificate': { ...TLS_1_2, hasClientCertificate: true },
    'TLS 1.3 with a client certificate': { ...TLS_1_3, hasClientCertificate: true },
    'TLS 1.2 that the broker refuses': { ...TLS_1_2, hasClientCertificate: true, refusedBy: BROKER },
  },
  2,
  'the main losses',
);
