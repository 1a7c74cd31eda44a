// Request bodies, collected as Buffers up to a limit.
import type { IncomingMessage } from 'node:http';

/** Many clients read a response only after they have sent everything, so a refusal waits for this much more. */
const surplusBytesMax = 64 * 1024 * 1024;

/** The body, or undefined when it is larger than `bytesMax`; a limited rest is then read and dropped. */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= bytesMax) chunks.push(chunk);
      else chunks.length = 0;
      if (bytes <= bytesMax + surplusBytesMax) return;
      request.pause();
      resolve(undefined);
    });
    request.on('end', () => {
      if (bytes > bytesMax) resolve(undefined);
      else resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    });
    request.on('error', reject);
    request.on('close', () => {
      if (!request.complete) reject(new Error('the client went away'));
    });
  });
}
