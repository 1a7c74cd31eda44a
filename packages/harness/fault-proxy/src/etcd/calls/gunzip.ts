// Decompresses messages for inspection. An unreadable message is still forwarded, so that its
// recipient reports the error.
import { gunzipSync } from 'node:zlib';
import { tryOrUndefined } from '@corral/kit';
import { inspectedBytesMax } from './bounded-body.js';

/** Decompresses a message. Returns undefined if the message is not valid gzip, or expands beyond the size limit. */
export function tryGunzip(message: Buffer): Buffer | undefined {
  return tryOrUndefined(() => gunzipSync(message, { maxOutputLength: inspectedBytesMax }));
}
