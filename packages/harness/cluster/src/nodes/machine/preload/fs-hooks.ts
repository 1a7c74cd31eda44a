// Routes the modifying functions of node:fs through a `NodeDisk`: the synchronous, callback and
// promise forms, and the methods of FileHandle. Streams and `writeFile` are built on those.
import type { EventEmitter } from 'node:events';
import fs from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { NodeDisk, Operation } from './node-disk.js';

type AnyFunction = (this: unknown, ...args: unknown[]) => unknown;
/** Runs before a function of node:fs, and gets the arguments of that function's synchronous form. */
type Hook = (...args: unknown[]) => Operation | undefined;
type WriteFileOptions = {
  readonly encoding?: BufferEncoding | null;
  readonly flag?: string;
  readonly flush?: boolean;
  readonly mode?: number;
  readonly signal?: AbortSignal;
};

type Timers = {
  /** Reads the monotonic clock. */
  readonly now: () => number;
  readonly setTimer: (callback: () => void, delayMs: number) => unknown;
};

/** How often a delayed sync checks whether the fault has been healed. */
const delayStepMs = 50;
/** The functions of node:fs that the methods of FileHandle correspond to. */
const handleMethods = {
  write: 'write',
  writev: 'writev',
  truncate: 'ftruncate',
  sync: 'fsync',
  datasync: 'fdatasync',
} as const;

export function hookFileSystem(disk: NodeDisk, timers: Timers): void {
  const interceptor = new Interceptor(disk, timers);
  const hooks = createHooks(disk);
  for (const [name, hook] of Object.entries(hooks)) {
    replace(fs, `${name}Sync`, (real) => interceptor.wrapSync(real, hook));
    replace(fs, name, (real) => interceptor.wrapCallback(real, hook));
    replace(fs.promises, name, (real) => interceptor.wrapPromise(real, hook));
  }
  // Hook the prototype of the first FileHandle that is opened, because Node does not export that class.
  let isHandleHooked = false;
  replace(fs.promises, 'open', (open) => async (...args) => {
    const handle = (await open(...args)) as FileHandle & EventEmitter;
    const { fd } = handle;
    handle.once('close', () => disk.close(fd));
    if (isHandleHooked) return handle;
    isHandleHooked = true;
    const prototype = Object.getPrototypeOf(handle) as object;
    for (const [method, name] of Object.entries(handleMethods))
      replace(prototype, method, (real) => interceptor.wrapPromise(real, hooks[name], true));
    Object.assign(prototype, { writeFile: writeToHandle, appendFile: writeToHandle });
    return handle;
  });
  // Replace the functions that write whole files, because Node's versions can bypass the hooked functions.
  replace(fs, 'writeFileSync', (real) => (file, data, options) => {
    const { encoding } = toOptions(options);
    const bytes = typeof data === 'string' ? Buffer.from(data, encoding ?? 'utf8') : data;
    return real(file, bytes, options);
  });
  replace(fs, 'writeFile', (real) => (...args) => {
    if (typeof args[0] === 'number') return real(...args);
    const callback = args.pop() as AnyFunction;
    const written = createWriteFile('w')(...args) as Promise<void>;
    return void written.then(() => callback(null), callback);
  });
  replace(fs.promises, 'writeFile', () => createWriteFile('w'));
  replace(fs.promises, 'appendFile', () => createWriteFile('a'));
  syncBuiltinESMExports();
}

function createHooks(disk: NodeDisk) {
  const sync: Hook = (fd) => disk.sync(fd as number);
  return {
    open: (path, flags) => disk.open(toPath(path), parseFlags(flags)),
    close: (fd) => disk.close(fd as number),
    write: (fd, data, ...rest) => disk.write(fd as number, ...parseWrite(data, rest)),
    writev: (fd, buffers, position) => {
      const length = (buffers as Uint8Array[]).reduce((sum, part) => sum + part.byteLength, 0);
      return disk.write(fd as number, length, toPosition(position));
    },
    truncate: (path, length) => disk.truncate(toPath(path), Number(length ?? 0)),
    ftruncate: (fd, length) => disk.truncate(fd as number, Number(length ?? 0)),
    fsync: sync,
    fdatasync: sync,
    copyFile: (source, target) => disk.copy(toPath(source), toPath(target)),
    mkdir: (path) => disk.create('mkdir', toPath(path)),
    mkdtemp: (prefix) => disk.create('mkdtemp', `${toPath(prefix)}XXXXXX`),
    symlink: (_target, path) => disk.create('symlink', toPath(path)),
    link: (source, path) => disk.create('link', toPath(path), toPath(source)),
    rename: (from, to) => disk.rename(toPath(from), toPath(to)),
    unlink: (path) => disk.remove('unlink', toPath(path)),
    rmdir: (path) => disk.remove('rmdir', toPath(path)),
    rm: (path) => disk.remove('rm', toPath(path)),
  } satisfies Record<string, Hook>;
}

class Interceptor {
  readonly #disk: NodeDisk;
  readonly #timers: Timers;
  /**
   * True while `NodeDisk` or a hooked function is running. Calls to node:fs during that time are not
   * intercepted.
   */
  #isNested = false;

  constructor(disk: NodeDisk, timers: Timers) {
    this.#disk = disk;
    this.#timers = timers;
  }

  wrapSync(real: AnyFunction, hook: Hook): AnyFunction {
    return (...args) => {
      if (this.#isNested) return real(...args);
      return this.#runNested(() => {
        const operation = hook(...args);
        if (operation === undefined) return real(...args);
        const result = this.#invoke(operation, () => real(...args));
        this.#succeed(operation, result);
        if (operation.onSynced === undefined) return result;
        const startedAt = this.#timers.now();
        for (let stepMs; (stepMs = this.#nextDelayMs(startedAt)) > 0;)
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stepMs);
        operation.onSynced();
        return result;
      });
    };
  }

  wrapCallback(real: AnyFunction, hook: Hook): AnyFunction {
    return (...args) => {
      if (this.#isNested) return real(...args);
      // Allow for a missing callback, because `close` (and no other function) may be called without one.
      const hasCallback = typeof args.at(-1) === 'function';
      const callback = hasCallback ? (args.pop() as AnyFunction) : undefined;
      let operation: Operation | undefined;
      try {
        operation = this.#runNested(() => hook(...args));
      } catch (error) {
        if (callback === undefined) throw error;
        setImmediate(callback, error);
        return undefined;
      }
      if (callback === undefined) return real(...args);
      if (operation === undefined) return real(...args, callback);
      const onResult = (error: unknown, ...results: unknown[]): void => {
        const respond = (): unknown => callback(error, ...results);
        if (error === null || error === undefined) this.#complete(operation, results[0], respond);
        else {
          this.#fail(operation, error);
          respond();
        }
      };
      return this.#invoke(operation, () => real(...args, onResult));
    };
  }

  /**
   * Adds `hook` to a function that returns a promise. With `isMethod`, the hook gets the descriptor of the
   * FileHandle as its first argument.
   */
  wrapPromise(real: AnyFunction, hook: Hook, isMethod = false): AnyFunction {
    const run = async (self: unknown, args: unknown[]): Promise<unknown> => {
      const hookArgs = isMethod ? [(self as FileHandle).fd, ...args] : args;
      const operation = this.#runNested(() => hook(...hookArgs));
      if (operation === undefined) return real.apply(self, args);
      const result = await (real.apply(self, args) as Promise<unknown>).catch((error: unknown) => {
        this.#fail(operation, error);
        throw error;
      });
      const { fd, bytesWritten } = (result ?? {}) as { fd?: number; bytesWritten?: number };
      await new Promise<void>((resolve) => {
        this.#complete(operation, fd ?? bytesWritten ?? result, resolve);
      });
      return result;
    };
    return function (...args) {
      return run(this, args);
    };
  }

  #invoke(operation: Operation, call: () => unknown): unknown {
    try {
      return call();
    } catch (error) {
      this.#fail(operation, error);
      throw error;
    }
  }

  /**
   * Completes an asynchronous operation that has succeeded. Calls `respond` at once, or after the injected
   * sync delay if the operation syncs.
   */
  #complete(operation: Operation, result: unknown, respond: () => void): void {
    this.#succeed(operation, result);
    const { onSynced } = operation;
    if (onSynced === undefined) {
      respond();
      return;
    }
    const startedAt = this.#timers.now();
    const wait = (): void => {
      const stepMs = this.#nextDelayMs(startedAt);
      if (stepMs > 0) this.#timers.setTimer(wait, stepMs);
      else {
        this.#runNested(onSynced);
        respond();
      }
    };
    wait();
  }

  #nextDelayMs(startedAt: number): number {
    return Math.min(delayStepMs, startedAt + this.#disk.syncDelayMs - this.#timers.now());
  }

  #succeed(operation: Operation, result: unknown): void {
    this.#runNested(() => {
      operation.onSuccess?.(result);
      operation.onEnd?.();
    });
  }

  #fail(operation: Operation, error: unknown): void {
    this.#runNested(() => {
      operation.onEnd?.();
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ENOSPC' || code === 'EDQUOT') this.#disk.suspendRecording();
    });
  }

  #runNested<T>(action: () => T): T {
    const wasNested = this.#isNested;
    this.#isNested = true;
    try {
      return action();
    } finally {
      this.#isNested = wasNested;
    }
  }
}

/**
 * Replaces the function `target[name]` with a wrapper. The original's symbol properties are copied, because
 * `util.promisify` reads some of them.
 */
function replace(target: object, name: string, wrap: (real: AnyFunction) => AnyFunction): void {
  const functions = target as Record<string, AnyFunction | undefined>;
  const real = functions[name];
  if (real === undefined) return;
  const wrapper = wrap(real);
  for (const key of Object.getOwnPropertySymbols(real))
    Reflect.set(wrapper, key, Reflect.get(real, key));
  functions[name] = wrapper;
}

function createWriteFile(defaultFlag: string): AnyFunction {
  return async (file, data, options) => {
    if (typeof file === 'object' && file !== null && 'fd' in file)
      return writeToHandle.call(file as FileHandle, data, options);
    const { flag = defaultFlag, mode, flush, signal } = toOptions(options);
    signal?.throwIfAborted();
    const handle = await fs.promises.open(file as string, flag, mode);
    try {
      await writeToHandle.call(handle, data, options);
      if (flush === true) await handle.sync();
    } finally {
      await handle.close();
    }
  };
}

async function writeToHandle(this: FileHandle, data: unknown, options: unknown): Promise<void> {
  const { encoding, signal } = toOptions(options);
  const chunks = typeof data === 'string' || ArrayBuffer.isView(data) ? [data] : data;
  for await (const chunk of chunks as AsyncIterable<string | Uint8Array>) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding ?? 'utf8') : chunk;
    for (let offset = 0; offset < bytes.byteLength;) {
      signal?.throwIfAborted();
      offset += (await this.write(bytes, offset, bytes.byteLength - offset)).bytesWritten;
    }
  }
}

function toOptions(options: unknown): WriteFileOptions {
  return typeof options === 'string' ? { encoding: options as BufferEncoding } : (options ?? {});
}

function toPath(path: unknown): string {
  return path instanceof URL ? fileURLToPath(path) : String(path);
}

/** Returns the flags of open(2) for a mode such as `wx+`. */
function parseFlags(flags: unknown): number {
  if (typeof flags !== 'string') return Number(flags ?? 0);
  const { O_APPEND, O_CREAT, O_EXCL, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = fs.constants;
  const flagFor = (letter: string, flag: number): number => (flags.includes(letter) ? flag : 0);
  const access = flagFor('+', O_RDWR) || (flags.includes('r') ? 0 : O_WRONLY);
  const creation = flagFor('w', O_CREAT | O_TRUNC) | flagFor('a', O_CREAT | O_APPEND);
  return access | creation | flagFor('x', O_EXCL) | flagFor('s', O_SYNC);
}

/** Returns the length and position for any signature of `fs.write`. */
function parseWrite(data: unknown, args: readonly unknown[]): [number, number | undefined] {
  if (typeof data === 'string')
    return [Buffer.byteLength(data, args[1] as BufferEncoding), toPosition(args[0])];
  const { offset, length, position } =
    typeof args[0] === 'object' && args[0] !== null
      ? (args[0] as Record<string, unknown>)
      : { offset: args[0], length: args[1], position: args[2] };
  const remainingBytes = (data as Uint8Array).byteLength - Number(offset ?? 0);
  return [Number(length ?? remainingBytes), toPosition(position)];
}

function toPosition(position: unknown): number | undefined {
  return typeof position === 'number' && position >= 0 ? position : undefined;
}
