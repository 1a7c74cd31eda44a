// Connects to the ports of a container to which the host has no route. Starting an exec is slow, so
// all connections share one. Its standard streams carry an HTTP/2 session, which gives each
// connection its own flow control, half-close and reset. (RFC 9113, section 8.5)
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { Duplex, PassThrough } from 'node:stream';
import type { Readable, Writable } from 'node:stream';

/** Runs a Node script in the container, and settles when it has exited. */
type RunScript = (script: string, stdin: Readable, stdout: Writable) => Promise<unknown>;

/**
 * The memory limit of the HTTP/2 session. With the default of 10 MB, the session rejects new streams once a
 * few hundred streams are waiting for slow readers.
 */
const sessionMemoryMb = 1024;
const sessionWindowBytes = 16 * 1024 * 1024;

const serverScript = `process.title = 'corral-publish';
const server = http2.createServer({ maxSessionMemory: ${sessionMemoryMb} });
server.on('session', (session) => session.setLocalWindowSize(${sessionWindowBytes}));
server.on('stream', (channel, headers) => {
  const [host, port] = headers[':authority'].split(':');
  const socket = net.connect({ host, port: Number(port), allowHalfOpen: true, noDelay: true });
  socket.on('error', (error) => channel.destroy(error));
  const abort = () => socket.connecting || socket.writableEnded || socket.destroyed ? socket.destroy() : socket.resetAndDestroy();
  channel.on('error', abort).on('aborted', abort);
  if (channel.closed) return socket.destroy();
  channel.respond();
  channel.pipe(socket).pipe(channel);
});
process.stdin.on('end', () => process.exit());
server.emit('connection', stream.Duplex.from({ readable: process.stdin, writable: process.stdout }));`;

export class PortTunnel {
  readonly #runScript: RunScript;
  #session: ClientHttp2Session | undefined;

  constructor(runScript: RunScript) {
    this.#runScript = runScript;
  }

  /**
   * Opens a connection to `host:port` from inside the container. The first call starts the tunnel's exec. If
   * the connection fails, the returned stream emits an error.
   */
  connect(host: string, port: number): Duplex {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed)
      this.#session = this.#openSession();
    return this.#session.request({ ':method': 'CONNECT', ':authority': `${host}:${port}` });
  }

  #openSession(): ClientHttp2Session {
    const [stdin, stdout] = [new PassThrough(), new PassThrough()];
    // Give the session a separate stream, so that it cannot destroy `stdin`. `stdin` must be ended instead,
    // because destroying it would not end the exec's input.
    const transport = new Duplex({
      read: () => void stdout.resume(),
      write: (chunk: Buffer, _encoding, callback) => void stdin.write(chunk, callback),
    });
    stdout.on('data', (chunk: Buffer) => transport.push(chunk));
    stdin.on('error', () => undefined);
    const session = connect('http://tunnel', {
      createConnection: () => transport,
      maxSessionMemory: sessionMemoryMb,
    });
    session.on('connect', () => {
      if (!session.destroyed) session.setLocalWindowSize(sessionWindowBytes);
    });
    // Ignore the session's error, because each of its streams emits the error too.
    session.on('error', () => undefined);
    session.on('close', () => stdin.end());
    const destroy = (): void => session.destroy(new Error('the tunnel has exited'));
    this.#runScript(serverScript, stdin, stdout).then(destroy, destroy);
    return session;
  }
}
