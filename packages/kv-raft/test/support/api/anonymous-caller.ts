// A v3 caller without any metadata.
import { Socket } from 'node:net';
import type { Caller } from '../../../src/api/v3/calls/callers.js';

export const anonymousCaller: Caller = {
  metadata: { get: () => undefined },
  socket: new Socket(),
  onCancel: undefined,
};
