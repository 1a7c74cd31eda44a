// Simulates a lack of file descriptors when a server starts to listen.
import { Server } from 'node:net';
import { onTestFinished, vi } from 'vitest';

export function failNextListen(): void {
  const error = Object.assign(new Error('listen EMFILE: too many open files'), { code: 'EMFILE' });
  const spy = vi.spyOn(Server.prototype, 'listen').mockImplementationOnce(function (this: Server) {
    process.nextTick(() => this.emit('error', error));
    return this;
  });
  onTestFinished(() => spy.mockRestore());
}
