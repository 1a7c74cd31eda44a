// A connection to app.sh. Errors and timeouts are returned like responses, because faults cause them.
import { connect } from 'node:net';
import type { Socket } from 'node:net';

export const noResponse = '(no response)';

export class Connection {
  readonly #socket: Socket;
  #received = '';
  #closeReason: string | undefined;
  #onChange = (): void => undefined;

  /** With `target`, the server on the local `port` connects to that address and relays the requests. */
  constructor(port: number, target?: string) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true })
      .on('data', (chunk) => {
        this.#received += chunk.toString();
        this.#onChange();
      })
      .on('error', ({ message }) => (this.#closeReason = message))
      .on('close', () => {
        this.#closeReason ??= '(closed)';
        this.#onChange();
      });
    if (target !== undefined) this.#socket.write(`dial ${target}\n`);
  }

  request(line: string, timeoutMs?: number): Promise<string> {
    this.#socket.write(`${line}\n`);
    return this.read(timeoutMs);
  }

  /** Returns the next line, the reason why the connection has closed, or `noResponse`. */
  read(timeoutMs = 60_000): Promise<string> {
    return new Promise((resolve) => {
      const finish = (result: string): void => {
        clearTimeout(timer);
        this.#onChange = () => undefined;
        resolve(result);
      };
      const timer = setTimeout(() => finish(noResponse), timeoutMs);
      this.#onChange = () => {
        const result = this.#takeLine() ?? this.#closeReason;
        if (result !== undefined) finish(result);
      };
      this.#onChange();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #takeLine(): string | undefined {
    const end = this.#received.indexOf('\n');
    if (end === -1) return undefined;
    const line = this.#received.slice(0, end);
    this.#received = this.#received.slice(end + 1);
    return line.trim();
  }
}
