// Reads request bodies into Buffers, up to a limit.
import type { IncomingMessage } from 'node:http';

/**
 * How many bytes past the limit are read before an oversized body is rejected. Many clients read
 * the response only after they have sent the whole request.
 */
const discardBytesMax = 64 * 1024 * 1024;

/**
 * Returns the body, or undefined if it is larger than `bytesMax`. Up to `discardBytesMax` of the
 * excess is read and discarded.
 */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= bytesMax) chunks.push(chunk);
      else chunks.length = 0;
      if (bytes <= bytesMax + discardBytesMax) return;
      request.pause();
      resolve(undefined);
    });
    request.on('end', () => {
      if (bytes > bytesMax) resolve(undefined);
      else resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    });
    request.on('error', reject);
    request.on('close', () => {
      if (!request.complete) reject(new Error('the client disconnected'));
    });
  });
}
