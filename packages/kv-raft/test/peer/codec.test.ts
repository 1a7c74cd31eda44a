// Tests decoding of garbage frames from a peer.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeHostMessage, decodeMessage } from '../../src/peer/codec.js';
import { thrownErrorCode } from '../support/error-code.js';

it('either decodes a random frame or throws an error with a code', async () => {
  const allowedCodes = ['E_PEER_FRAME', 'E_ENTRY_BLOCK', 'no error'];
  await fc.assert(
    fc.property(fc.nat({ max: 40 }), fc.uint8Array({ maxLength: 80 }), (type, bytes) => {
      const payload = Buffer.from(bytes);
      const link = { from: 'a', to: 'b' };

      expect(allowedCodes).toContain(thrownErrorCode(() => decodeMessage(type, payload, link)));
      expect(allowedCodes).toContain(thrownErrorCode(() => decodeHostMessage(type, payload)));
    }),
    { numRuns: 1_000 },
  );
});
