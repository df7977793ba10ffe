import { testDisturbances } from './check.ts';

// Each further packet doubles the number of histories, so only the shortest scenes get three disturbances.
testDisturbances(
  {
    'exchanges in turn, without a handshake': { segments: 'Q1 R1 Q2 R2 a', isOld: true },
    'pipelined requests, without a handshake': { segments: 'Q1 Q2 R1 R2 a', isOld: true },
    'one exchange': { segments: 'Q1 R1 a' },
  },
  3,
);
