// The process of one etcd that a suite has started. It is no child of ours, so a FIFO tells when it ends.
import { once } from 'node:events';
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readSync,
  rmSync,
  statSync,
} from 'node:fs';
import { Socket, connect } from 'node:net';
import { systemClock } from '@corral/kit';
import { fifoOf, lifeDescriptor } from './scripts.js';

const pollMs = 5;
/** A wrapper script may have left the FIFO to a child. */
const killLimitMs = 2_000;

export class ServerProcess {
  readonly ended: Promise<void>;
  readonly #pid: number;
  readonly #fifo: Socket;
  readonly #inode: number;

  /** Throws when the shim has ended already. */
  constructor(directory: string, pid: number) {
    const path = fifoOf(directory, pid);
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    rmSync(path);
    if (!hasWriter(fd)) {
      closeSync(fd);
      throw new Error('the shim has exited');
    }
    this.#pid = pid;
    this.#inode = fstatSync(fd).ino;
    const fifo = new Socket({ fd, readable: true, writable: false });
    this.#fifo = fifo.on('error', () => undefined).resume();
    this.ended = new Promise((resolve) => fifo.once('close', () => resolve()));
  }

  /** Resolves with true when it accepts connections at that port of 127.0.0.1, with false when it ends first. */
  async listensAt(port: number): Promise<boolean> {
    while (!this.#fifo.destroyed) {
      const socket = connect(port, '127.0.0.1');
      const isUp = await once(socket, 'connect').then(
        () => true,
        () => false,
      );
      socket.destroy();
      if (isUp) return true;
      await systemClock.sleep(pollMs);
    }
    return false;
  }

  async kill(): Promise<void> {
    try {
      if (this.#ownsPid()) process.kill(this.#pid, 'SIGKILL');
    } catch {
      // It has ended.
    }
    const limit = systemClock.setTimer(killLimitMs, () => this.#fifo.destroy());
    await this.ended;
    limit.cancel();
  }

  /** The pid may be another process's by now, or come from another pid namespace. */
  #ownsPid(): boolean {
    if (this.#fifo.destroyed) return false;
    if (!existsSync('/proc/self/fd')) return true;
    return statSync(`/proc/${this.#pid}/fd/${lifeDescriptor}`).ino === this.#inode;
  }
}

/** A FIFO that had no writer when it was opened never signals its end. */
function hasWriter(fd: number): boolean {
  try {
    return readSync(fd, Buffer.alloc(1)) > 0;
  } catch {
    // EAGAIN
    return true;
  }
}
