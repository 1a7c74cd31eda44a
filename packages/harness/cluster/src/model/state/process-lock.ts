// A lock between processes, which is released even if its holder is killed.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { daemonLock, systemErrorCode } from '@corral/kit';

type ProcessLock = {
  /** Returns false if the lock is held. */
  readonly tryAcquire: () => Promise<boolean>;
  readonly release: () => Promise<void>;
};

/** `path` only names the lock, and need not exist. */
export function createProcessLock(path: string): ProcessLock {
  const lock = daemonLock(path);
  const server = createServer((socket) => socket.destroy());
  let heldLock: { release(): void } | undefined;
  return {
    async tryAcquire() {
      try {
        heldLock = lock.acquire();
        await once(server.listen({ path: lock.socketPath }), 'listening');
        return true;
      } catch (error) {
        if (systemErrorCode(error) === 'EADDRINUSE') return false;
        throw error;
      }
    },
    async release() {
      await once(server.close(), 'close');
      heldLock?.release();
    },
  };
}
