// Transfers a snapshot on a dedicated connection, so that it never delays heartbeats. The sender
// streams chunks with backpressure, and the receiver responds with one frame once the file is
// durable.
import type { Socket } from 'node:net';
import { waitForDrain, errorMessage } from '@corral/kit';
import type { Clock, DialOptions, Logger } from '@corral/kit';
import type { SnapshotMeta } from '@corral/raft';
import type { SnapshotFiles } from './transport.js';
import { frameType } from './codec.js';
import type { Hello } from './codec.js';
import { FrameReader, encodeFrameHeader } from './frame.js';
import { dialPeer, discardSocket } from './handshake.js';
import type { DialResult } from './handshake.js';

/** A transfer is aborted if it is idle for this long. */
const idleTimeoutMs = 30_000;

/** Sends a snapshot, and resolves to true once the follower confirms that it is on disk. Never rejects. */
export async function sendSnapshot(options: {
  /** Tried in order. */
  readonly urls: readonly string[];
  readonly hello: Hello;
  readonly meta: SnapshotMeta;
  readonly clock: Clock;
  readonly dialOptions: DialOptions;
  readonly snapshots: SnapshotFiles;
  readonly electionTimeoutMs: number;
  readonly levelMin: number;
  readonly signal: AbortSignal;
}): Promise<boolean> {
  const { signal } = options;
  const connection = await dialAny(options);
  if (connection === undefined) return false;
  const { socket } = connection;
  socket.on('error', () => undefined);
  if (signal.aborted) {
    discardSocket(socket);
    return false;
  }
  const onAbort = (): void => discardSocket(socket);
  signal.addEventListener('abort', onAbort, { once: true });
  socket.setTimeout(idleTimeoutMs, onAbort);
  const stored = waitForSnapshotAck(socket, connection.rest);
  try {
    for await (const chunk of options.snapshots.read(options.meta)) {
      if (socket.destroyed) return false;
      const flushed = writeFrame(socket, frameType.snapshotChunk, chunk);
      if (!flushed) await waitForDrain(socket);
    }
    writeFrame(socket, frameType.snapshotEnd, new Uint8Array(0));
    return await stored;
  } catch {
    return false;
  } finally {
    signal.removeEventListener('abort', onAbort);
    discardSocket(socket);
  }
}

async function dialAny(
  options: Parameters<typeof sendSnapshot>[0],
): Promise<(DialResult & { readonly kind: 'up' }) | undefined> {
  const { signal } = options;
  for (const url of options.urls) {
    if (signal.aborted) return undefined;
    let dialingSocket: Socket | undefined;
    const onAbort = (): void => void dialingSocket?.destroy();
    signal.addEventListener('abort', onAbort, { once: true });
    const result = await dialPeer({
      ...options,
      hello: () => options.hello,
      url,
      onSocket: (socket) => {
        dialingSocket = socket;
      },
    });
    signal.removeEventListener('abort', onAbort);
    if (result.kind === 'up') return result;
  }
  return undefined;
}

/** Receives a snapshot, and resolves to true once all of it is on disk. Never rejects. */
export async function receiveSnapshot(options: {
  readonly socket: Socket;
  readonly rest: Buffer;
  readonly meta: SnapshotMeta;
  readonly snapshots: SnapshotFiles;
  readonly logger: Logger;
}): Promise<boolean> {
  const { socket, rest, meta, snapshots, logger } = options;
  socket.setTimeout(idleTimeoutMs, () => discardSocket(socket));
  socket.on('error', () => undefined);
  const writer = await snapshots.create(meta).catch((error: unknown) => {
    logger.warn('cannot store a snapshot', { error: errorMessage(error) });
    return undefined;
  });
  if (writer === undefined) {
    discardSocket(socket);
    return false;
  }
  const chunks: Buffer[] = [];
  let hasEndFrame = false;
  const reader = new FrameReader((type, payload) => {
    if (type === frameType.snapshotChunk) chunks.push(payload);
    else if (type === frameType.snapshotEnd) hasEndFrame = true;
  });
  try {
    if (rest.length > 0) reader.push(rest);
    await writeAll(chunks, writer);
    // Keep the socket open when the loop below exits, because it is still needed for the response.
    const incoming = socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
    if (!sawEnd()) {
      for await (const data of incoming) {
        reader.push(data);
        await writeAll(chunks, writer);
        if (sawEnd()) break;
      }
    }
    if (!sawEnd()) throw new Error('the connection closed before the snapshot was complete');
    await writer.finish();
  } catch (error) {
    logger.warn('a snapshot did not arrive', { index: meta.index, error: errorMessage(error) });
    await writer.abandon().catch(() => undefined);
    discardSocket(socket);
    return false;
  }
  writeFrame(socket, frameType.snapshotStored, new Uint8Array(0));
  socket.end();
  return true;

  function sawEnd(): boolean {
    return hasEndFrame;
  }
}

async function writeAll(
  chunks: Buffer[],
  writer: { write(chunk: Uint8Array): Promise<void> },
): Promise<void> {
  for (const chunk of chunks.splice(0)) await writer.write(chunk);
}

function waitForSnapshotAck(socket: Socket, rest: Buffer): Promise<boolean> {
  return new Promise((resolve) => {
    const reader = new FrameReader((type) => {
      if (type === frameType.snapshotStored) resolve(true);
    });
    const push = (data: Buffer): void => {
      try {
        reader.push(data);
      } catch {
        resolve(false);
      }
    };
    if (rest.length > 0) push(rest);
    socket.on('data', push);
    socket.on('close', () => resolve(false));
    socket.resume();
  });
}

function writeFrame(socket: Socket, type: number, payload: Uint8Array): boolean {
  const parts = payload.length === 0 ? [] : [payload];
  socket.cork();
  let flushed = socket.write(encodeFrameHeader(type, parts));
  for (const part of parts) flushed = socket.write(part);
  socket.uncork();
  return flushed;
}
