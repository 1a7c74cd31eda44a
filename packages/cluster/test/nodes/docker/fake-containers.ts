// An in-memory fake of Docker's containers and their files. It can simulate a crash of the client
// at each API call.
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { extract, pack } from '@corral/images/tar';
import { deletedList } from '../../../src/nodes/docker/archive/carried.js';

type Files = Map<string, string>;

export class FakeContainer {
  name: string;
  readonly id: string;
  readonly image: string;
  readonly made: string;
  startedAt = '0001-01-01T00:00:00Z';
  readonly files: Files;
  readonly #first: ReadonlyMap<string, string>;

  constructor(name: string, image: string, files: Readonly<Record<string, string>>, made: string) {
    this.name = name;
    this.image = image;
    this.made = made;
    this.id = `${image} of ${made}`;
    this.#first = new Map(Object.entries(files));
    this.files = new Map(this.#first);
  }

  /** Simulates a start, which deletes the listed paths as the temporary entrypoint script does. */
  run(now: string): void {
    this.startedAt = now;
    const deleted = this.files.get(deletedList)?.split('\0') ?? [];
    for (const path of deleted) this.files.delete(path);
  }

  changes(): readonly { readonly Path: string; readonly Kind: number }[] {
    const paths = [...new Set([...this.#first.keys(), ...this.files.keys()])];
    return paths.flatMap((Path) => {
      const [was, is] = [this.#first.get(Path), this.files.get(Path)];
      return was === is ? [] : [{ Path, Kind: is === undefined ? 2 : was === undefined ? 1 : 0 }];
    });
  }

  archive(path: string): Readable {
    const archive = pack();
    for (const [file, text] of this.files) {
      const isIn = file === path || path === '/' || file.startsWith(`${path}/`);
      if (isIn) archive.entry({ name: posix.relative(posix.dirname(path), file) }, text);
    }
    archive.finalize();
    return Readable.from(archive);
  }

  async take(archive: Readable, folder: string): Promise<void> {
    const entries = extract();
    // `pipe` does not forward errors.
    archive.once('error', (error) => entries.destroy(error));
    for await (const entry of archive.pipe(entries)) {
      const pieces: Buffer[] = [];
      for await (const piece of entry as AsyncIterable<Buffer>) pieces.push(piece);
      this.files.set(posix.join(folder, entry.header.name), Buffer.concat(pieces).toString());
    }
  }
}

export class FakeContainers {
  readonly all: FakeContainer[] = [];
  /** Called before each API call with the call's number, starting at 1. */
  onCall: (call: number) => void = () => undefined;
  /**
   * Makes the client crash at call number `call`. If `isApplied` is true, Docker performs that call
   * but the response is lost.
   */
  dies: { readonly at: number; readonly isDone: boolean } | undefined;
  #calls = 0;
  #seconds = 0;

  /** Returns the engine as a newly started client sees it, and resets the call count. */
  get engine(): Engine {
    this.#calls = 0;
    const docker = {
      getContainer: (name: string) => this.#handle(name),
      listContainers: () =>
        this.#call(() => this.all.map(({ id, name }) => ({ Id: id, Names: [`/${name}`] }))),
    };
    return { docker: docker as unknown as Docker } as Engine;
  }

  now(): string {
    this.#seconds += 1;
    return new Date(this.#seconds * 1000).toISOString();
  }

  add(name: string, image: string, files: Readonly<Record<string, string>>): FakeContainer {
    const made = new FakeContainer(name, image, files, this.now());
    this.all.push(made);
    return made;
  }

  /** Creates a container through a counted API call. */
  create(...given: Parameters<FakeContainers['add']>): Promise<Docker.Container> {
    return this.#call(() => this.#handle(this.add(...given).id));
  }

  #handle(which: string): Docker.Container {
    const act = <T>(work: (found: FakeContainer) => T): Promise<Awaited<T>> =>
      this.#call(() => {
        const found = this.all.find(({ id, name }) => id === which || name === which);
        if (found === undefined) throw Object.assign(new Error('no such'), { statusCode: 404 });
        return work(found);
      });
    const container = {
      id: which,
      inspect: () =>
        act(({ id, startedAt, made }) => ({
          Id: id,
          Path: '/sbin/init',
          Mounts: [],
          Created: made,
          State: { Running: false, StartedAt: startedAt },
        })),
      changes: () => act((one) => one.changes()),
      export: () => act((one) => one.archive('/')),
      getArchive: ({ path }: { path: string }) => act((one) => one.archive(path)),
      putArchive: (archive: Buffer | Readable, { path }: { path: string }) =>
        act((one) => one.take(Readable.from(archive, { objectMode: false }), path)),
      update: () => act(() => undefined),
      start: () => act((one) => one.run(this.now())),
      wait: () => act(() => ({ StatusCode: 0 })),
      rename: ({ name }: { name: string }) => act((one) => (one.name = name)),
      remove: () => act((one) => this.all.splice(this.all.indexOf(one), 1)),
    };
    return container as unknown as Docker.Container;
  }

  async #call<T>(work: () => T): Promise<Awaited<T>> {
    this.#calls += 1;
    this.onCall(this.#calls);
    const { at, isDone } = this.dies ?? { at: Infinity, isDone: false };
    // After the crash, no call has an effect.
    if (this.#calls > at || (this.#calls === at && !isDone)) throw new Error('killed');
    const result = await work();
    if (this.#calls === at) throw new Error('killed');
    return result;
  }
}
