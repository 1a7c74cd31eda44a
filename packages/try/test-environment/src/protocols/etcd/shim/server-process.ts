// Tracks an etcd process that a test suite started. It is not a child of Corral, so its exit is
// detected through a FIFO.
import { once } from 'node:events';
import { closeSync, constants, fstatSync, openSync, readSync, rmSync, statSync } from 'node:fs';
import { Socket, connect } from 'node:net';
import { hasProcFs, identifyProcess, signalProcesses, systemClock } from '@corral/kit';
import type { ProcessIdentity } from '@corral/kit';
import { fifoPath, livenessFd } from './scripts.js';

const pollIntervalMs = 5;
/**
 * How long to wait for EOF on the FIFO after a kill. EOF may never come if a wrapper script's child
 * inherited the FIFO.
 */
const killTimeoutMs = 2_000;

export class ServerProcess {
  readonly exited: Promise<void>;
  readonly #identity: ProcessIdentity;
  readonly #fifo: Socket;
  readonly #inode: number;

  /** Opens the FIFO that the shim with this PID has created in `dir`. Throws if the shim has already exited. */
  constructor(dir: string, pid: number) {
    const path = fifoPath(dir, pid);
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    rmSync(path);
    if (!hasWriter(fd)) {
      closeSync(fd);
      throw new Error('the shim has exited');
    }
    this.#identity = identifyProcess(pid);
    this.#inode = fstatSync(fd).ino;
    const fifo = new Socket({ fd, readable: true, writable: false });
    this.#fifo = fifo.on('error', () => undefined).resume();
    this.exited = new Promise((resolve) => fifo.once('close', () => resolve()));
    if (process.platform !== 'linux') pollForEof(fifo, fd);
  }

  /** Waits until the server accepts connections on `port`. Returns false if the server exits first. */
  async waitUntilListening(port: number): Promise<boolean> {
    while (!this.#fifo.destroyed) {
      const socket = connect(port, '127.0.0.1');
      const isUp = await once(socket, 'connect').then(
        () => true,
        () => false,
      );
      socket.destroy();
      if (isUp) return true;
      await systemClock.sleep(pollIntervalMs);
    }
    return false;
  }

  async kill(): Promise<void> {
    try {
      if (this.#ownsPid()) signalProcesses([this.#identity], 'SIGKILL');
    } catch {
      // The process has already exited.
    }
    const timer = systemClock.setTimer(killTimeoutMs, () => this.#fifo.destroy());
    await this.exited;
    timer.cancel();
  }

  /**
   * Whether the PID still refers to this server. The PID may have been reused, or belong to another PID
   * namespace.
   */
  #ownsPid(): boolean {
    if (this.#fifo.destroyed) return false;
    if (!hasProcFs()) return true;
    return statSync(`/proc/${this.#identity.pid}/fd/${livenessFd}`).ino === this.#inode;
  }
}

/**
 * Polls the FIFO, and closes it once it has no writer. This is needed because macOS sends no event when the
 * last writer closes a FIFO.
 */
function pollForEof(fifo: Socket, fd: number): void {
  const timer = systemClock.every(pollIntervalMs, () => {
    if (!fifo.destroyed && !hasWriter(fd)) fifo.destroy();
  });
  fifo.once('close', () => timer.cancel());
}

/**
 * Whether any process has the FIFO open for writing. A FIFO that is opened without a writer never signals EOF,
 * so waiting for EOF would hang.
 */
function hasWriter(fd: number): boolean {
  try {
    return readSync(fd, Buffer.alloc(1)) > 0;
  } catch {
    // EAGAIN means that there is a writer, but no data.
    return true;
  }
}
