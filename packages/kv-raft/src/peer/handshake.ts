// Opening a connection: dial, hello, answer. A connection is up only after the answer; `connect`
// alone proves nothing (a stopped process accepts too).
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as tlsConnect } from 'node:tls';
import { serverIdentity, systemErrorCode, unbracketed } from '@corral/kit';
import type { Clock, Dialling } from '@corral/kit';
import { decodeHelloAnswer, encodeJson, frameType, levelIn } from './codec.js';
import type { Hello, HelloAnswer } from './codec.js';
import { FrameReader, frameHead, magic } from './frame.js';

export type DialResult =
  | {
      readonly kind: 'up';
      readonly socket: Socket;
      readonly rest: Buffer;
      /** By how much the clocks of both differ at least, however long the answer was on its way. */
      readonly clockDifferenceMs: number;
      /** What log entries the other side understands. */
      readonly level: number;
      /** It says that this member has taken part before. */
      readonly hasStarted: boolean;
      /** The dial that the other side gave up for this one. */
      readonly gaveUp: number | undefined;
    }
  /** It understands less than this cluster needs. */
  | { readonly kind: 'behind' }
  | { readonly kind: 'refused-by-peer'; readonly answer: HelloAnswer & { readonly ok: false } }
  /** Nothing listens there: the process is gone, or not there yet. */
  | { readonly kind: 'nobody' }
  /** Closed before hello, silent, unreachable: no evidence of anything. */
  | {
      readonly kind: 'failed';
      readonly reason: string;
      /** The other side reset or ended the connection before it answered. */
      readonly beforeHello: boolean;
    };

/** As long as etcd waits: peers can be far from each other. (etcd 3.4, rafthttp/transport.go, ConnReadTimeout) */
export const answerTimeoutMs = 5_000;
/** For a connection to come up, beside an election timeout. (etcd 3.4, etcdserver/config.go, peerDialTimeout) */
const dialExtraMs = 1_000;
const helloBytesMax = 64 * 1024;

/** Dials one peer URL and shakes hands. Never rejects. */
export function dialPeer(options: {
  readonly url: string;
  /** Asked for when it is sent: this member may learn of the other one meanwhile. */
  readonly hello: () => Hello;
  readonly clock: Clock;
  readonly dialling: Dialling;
  readonly electionTimeoutMs: number;
  /** The least that the other side has to understand. */
  readonly levelMin: number;
  readonly onSocket: (socket: Socket) => void;
}): Promise<DialResult> {
  return new Promise((resolve) => {
    const { socket, upEvent } = open(options.url, options.dialling);
    options.onSocket(socket);
    let settled = false;
    let greetedAt = Infinity;
    const dialTimeoutMs = dialExtraMs + options.electionTimeoutMs;
    let timer = options.clock.setTimer(dialTimeoutMs, () => settle(failed('dial timed out')));
    const settle = (result: DialResult): void => {
      if (settled) return;
      settled = true;
      timer.cancel();
      socket.removeAllListeners();
      if (result.kind !== 'up') discard(socket);
      resolve(result);
    };
    socket.on(upEvent, () => {
      timer.cancel();
      timer = options.clock.setTimer(answerTimeoutMs, () =>
        settle(failed('no response to the handshake')),
      );
      greetedAt = options.clock.wallTime();
      const { type, parts } = encodeJson(frameType.hello, options.hello());
      socket.write(Buffer.concat([magic, frameHead(type, parts), ...parts]));
    });
    socket.on('error', (error) => {
      const nobody = systemErrorCode(error) === 'ECONNREFUSED';
      const reset = systemErrorCode(error) === 'ECONNRESET';
      settle(nobody ? { kind: 'nobody' } : { ...failed(error.message), beforeHello: reset });
    });
    socket.on('close', () =>
      settle({ ...failed('closed before the handshake'), beforeHello: true }),
    );
    readAnswer(socket, options.levelMin, settle, (wallTime) => {
      return Math.max(0, greetedAt - wallTime, wallTime - options.clock.wallTime());
    });
  });
}

function open(
  url: string,
  { dialMap, secureContext, takesAnyCertificate }: Dialling,
): { readonly socket: Socket; readonly upEvent: 'connect' | 'secureConnect' } {
  const { protocol, hostname, port } = new URL(url);
  const name = unbracketed(hostname);
  const secure = protocol === 'https:';
  const target = { host: dialMap(name), port: Number(port === '' ? (secure ? 443 : 80) : port) };
  if (!secure) return { socket: connect({ ...target, noDelay: true }), upEvent: 'connect' };
  const socket = tlsConnect({
    ...target,
    ...(secureContext === undefined ? {} : { secureContext: secureContext() }),
    ...serverIdentity(name, takesAnyCertificate),
  });
  socket.setNoDelay(true);
  return { socket, upEvent: 'secureConnect' };
}

/** `measureClockDifference` judges the clock of who answers, which was read between hello and now. */
function readAnswer(
  socket: Socket,
  levelMin: number,
  settle: (result: DialResult) => void,
  differenceOf: (wallTime: number) => number,
): void {
  readFirstFrame(
    socket,
    Buffer.alloc(0),
    (type, payload, rest) => {
      if (type !== frameType.helloAnswer) {
        settle(failed('unexpected response to the handshake'));
        return;
      }
      const answer = decodeHelloAnswer(payload);
      if (!answer.ok) {
        settle({ kind: 'refused-by-peer', answer });
        return;
      }
      const { wallTime } = answer;
      const level = levelIn(answer);
      if (level < levelMin) {
        settle({ kind: 'behind' });
        return;
      }
      const clockDifferenceMs = typeof wallTime === 'number' ? differenceOf(wallTime) : 0;
      const hasStarted = answer.hasStarted === true;
      const { gaveUp } = answer;
      settle({ kind: 'up', socket, rest, clockDifferenceMs, level, hasStarted, gaveUp });
    },
    () => settle(failed('the handshake response is damaged')),
  );
}

/**
 * Reads exactly one frame; what follows it is handed on untouched, since it belongs to whoever
 * uses the connection next.
 */
export function readFirstFrame(
  socket: Socket,
  begun: Buffer,
  onFrame: (type: number, payload: Buffer, rest: Buffer) => void,
  onDamage: () => void,
): void {
  let bytes = begun;
  const look = (): void => {
    if (bytes.length < 4) return;
    const end = 8 + bytes.readUInt32BE(0);
    if (end > helloBytesMax) {
      socket.off('data', onData);
      onDamage();
      return;
    }
    if (bytes.length < end) return;
    socket.off('data', onData);
    socket.pause();
    const rest = bytes.subarray(end);
    try {
      new FrameReader((type, payload) => onFrame(type, payload, rest)).push(bytes.subarray(0, end));
    } catch {
      onDamage();
    }
  };
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    look();
  };
  socket.on('data', onData);
  look();
}

/** Ends a socket that nobody listens to any more; late errors on it mean nothing. */
export function discard(socket: Socket): void {
  socket.on('error', () => undefined);
  socket.destroy();
}

function failed(reason: string): DialResult & { readonly kind: 'failed' } {
  return { kind: 'failed', reason, beforeHello: false };
}
