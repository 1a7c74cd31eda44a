// Simulates a system error when a server starts to listen. The default is a lack of file descriptors.
import { Server } from 'node:net';
import { onTestFinished, vi } from 'vitest';

export function failNextListen(code = 'EMFILE'): void {
  const error = Object.assign(new Error(`listen ${code}`), { code });
  const spy = vi.spyOn(Server.prototype, 'listen').mockImplementationOnce(function (this: Server) {
    process.nextTick(() => this.emit('error', error));
    return this;
  });
  onTestFinished(() => spy.mockRestore());
}
