// Hashes values, so that runs can be compared without keeping the values themselves.
import { createHash } from 'node:crypto';

/** Returns the hash of a value, as stored in `KeyWrite.digest`. Values of the v2 API are hashed in UTF-8. */
export function digestValue(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex').slice(0, 16);
}
