// Runs bcrypt off the event loop, in one lazily started worker with a bounded queue. A hash takes
// about 100 ms of CPU time, which must not delay heartbeats.
import { Worker } from 'node:worker_threads';
import { bcryptSource } from './bcrypt-source.js';

/**
 * The maximum password length, because bcrypt ignores any further bytes. Go's bcrypt truncates
 * silently, but Corral rejects longer passwords.
 */
export const passwordBytesMax = 72;
/** Maximum number of queued hashes, which is about five seconds of work. Further requests are told to retry. */
const pendingMax = 64;
/** The default cost is 2^10 rounds, as in etcd. */
export const defaultBcryptCost = 10;

type HashJob = {
  readonly password: string;
  /** An existing hash whose cost and salt are reused, or the cost for a hash with a new salt. */
  readonly like: string | number;
};
type WorkerResult = { readonly id: number; readonly hash: string };

export interface PasswordHasher {
  /** Hashes with a new salt. Resolves to undefined if the queue is full. Raising `cost` by one doubles the time. */
  hash(password: string, cost?: number): Promise<string | undefined>;
  /**
   * Hashes `password` with the cost and salt of `referenceHash`, so the two hashes are equal if the
   * password is right. Resolves to '' if `referenceHash` is not a bcrypt hash, and to undefined if
   * the queue is full.
   */
  hashLike(password: string, referenceHash: string): Promise<string | undefined>;
  close(): Promise<void>;
}

export class BcryptHasher implements PasswordHasher {
  readonly #pending = new Map<number, (hash: string | undefined) => void>();
  #worker: Worker | undefined;
  #lastId = 0;
  #isClosed = false;

  hash(password: string, cost = defaultBcryptCost): Promise<string | undefined> {
    return this.#run({ password, like: cost });
  }

  hashLike(password: string, referenceHash: string): Promise<string | undefined> {
    return this.#run({ password, like: referenceHash });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#detachWorker()?.terminate();
  }

  #run(job: HashJob): Promise<string | undefined> {
    if (this.#isClosed || this.#pending.size >= pendingMax) return Promise.resolve(undefined);
    const worker = (this.#worker ??= this.#start());
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      this.#pending.set(id, resolve);
      worker.postMessage({ id, ...job });
    });
  }

  #start(): Worker {
    const worker = new Worker(`${bcryptPrelude()}\n${workerScript}`, { eval: true });
    // Do not keep the process alive for the worker.
    worker.unref();
    worker.on('message', ({ id, hash }: WorkerResult) => {
      this.#pending.get(id)?.(hash);
      this.#pending.delete(id);
    });
    worker.on('error', () => {
      if (this.#worker === worker) this.#detachWorker();
    });
    return worker;
  }

  /** Resolves all pending jobs with undefined and returns the worker. The next job starts a new one. */
  #detachWorker(): Worker | undefined {
    const worker = this.#worker;
    this.#worker = undefined;
    for (const resolve of this.#pending.values()) resolve(undefined);
    this.#pending.clear();
    return worker;
  }
}

/**
 * The worker's code, which hashes each job that it receives. It uses the "$2a$" format, which every
 * etcd can read.
 */
const workerScript = `
const { parentPort } = require('node:worker_threads');
const newSalt = (cost) => '$2a$' + bcrypt.genSaltSync(cost).slice(4);
parentPort.on('message', ({ id, password, like }) => {
  let hash = '';
  try {
    hash = bcrypt.hashSync(password, typeof like === 'number' ? newSalt(like) : like.slice(0, 29));
  } catch {}
  parentPort.postMessage({ id, hash });
});
`;

/** Returns script code that defines the library as the constant `bcrypt`. */
function bcryptPrelude(): string {
  const commonJsShim =
    'const module = { exports: {} }; const exports = module.exports; let define;';
  return `const bcrypt = (() => { ${commonJsShim}\n${bcryptSource()}\nreturn module.exports; })();`;
}
