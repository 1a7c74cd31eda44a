// An in-memory fake of Docker's containers and their files. It can simulate a crash of the client
// at each API call.
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { extract, pack } from '@corral/images/tar';
import { deletedListPath } from '../../../../src/nodes/docker/archive/migration-plan.js';

type Files = Map<string, string>;

export class FakeContainer {
  name: string;
  readonly id: string;
  readonly image: string;
  readonly createdAt: string;
  startedAt = '0001-01-01T00:00:00Z';
  readonly files: Files;
  readonly #imageFiles: ReadonlyMap<string, string>;

  constructor(
    name: string,
    image: string,
    files: Readonly<Record<string, string>>,
    createdAt: string,
  ) {
    this.name = name;
    this.image = image;
    this.createdAt = createdAt;
    this.id = `${image} of ${createdAt}`;
    this.#imageFiles = new Map(Object.entries(files));
    this.files = new Map(this.#imageFiles);
  }

  /** Simulates a start: deletes the paths listed in `deletedListPath`, as the temporary entrypoint script does. */
  run(now: string): void {
    this.startedAt = now;
    const deleted = this.files.get(deletedListPath)?.split('\0') ?? [];
    for (const path of deleted) this.files.delete(path);
  }

  changes(): readonly { readonly Path: string; readonly Kind: number }[] {
    const paths = [...new Set([...this.#imageFiles.keys(), ...this.files.keys()])];
    return paths.flatMap((Path) => {
      const [original, current] = [this.#imageFiles.get(Path), this.files.get(Path)];
      return original === current
        ? []
        : [{ Path, Kind: current === undefined ? 2 : original === undefined ? 1 : 0 }];
    });
  }

  archive(path: string): Readable {
    const archive = pack();
    for (const [file, text] of this.files) {
      const isIncluded = file === path || path === '/' || file.startsWith(`${path}/`);
      if (isIncluded) archive.entry({ name: posix.relative(posix.dirname(path), file) }, text);
    }
    archive.finalize();
    return Readable.from(archive);
  }

  async extractArchive(archive: Readable, dir: string): Promise<void> {
    const entries = extract();
    // `pipe` does not forward errors.
    archive.once('error', (error) => entries.destroy(error));
    for await (const entry of archive.pipe(entries)) {
      const chunks: Buffer[] = [];
      for await (const chunk of entry as AsyncIterable<Buffer>) chunks.push(chunk);
      this.files.set(posix.join(dir, entry.header.name), Buffer.concat(chunks).toString());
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
  crash: { readonly call: number; readonly isApplied: boolean } | undefined;
  #calls = 0;
  #seconds = 0;

  /** Returns a fake `Engine` for a newly started client process, and resets the call count. */
  get engine(): Engine {
    this.#calls = 0;
    const docker = {
      getContainer: (name: string) => this.#createHandle(name),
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
    const container = new FakeContainer(name, image, files, this.now());
    this.all.push(container);
    return container;
  }

  /** Like `add`, but counts as a Docker API call, so it can crash. */
  create(...args: Parameters<FakeContainers['add']>): Promise<Docker.Container> {
    return this.#call(() => this.#createHandle(this.add(...args).id));
  }

  #createHandle(idOrName: string): Docker.Container {
    const withContainer = <T>(action: (container: FakeContainer) => T): Promise<Awaited<T>> =>
      this.#call(() => {
        const container = this.all.find(({ id, name }) => id === idOrName || name === idOrName);
        if (container === undefined) throw Object.assign(new Error('no such'), { statusCode: 404 });
        return action(container);
      });
    const handle = {
      id: idOrName,
      inspect: () =>
        withContainer(({ id, startedAt, createdAt }) => ({
          Id: id,
          Path: '/sbin/init',
          Mounts: [],
          Created: createdAt,
          State: { Running: false, StartedAt: startedAt },
        })),
      changes: () => withContainer((target) => target.changes()),
      export: () => withContainer((target) => target.archive('/')),
      getArchive: ({ path }: { path: string }) => withContainer((target) => target.archive(path)),
      putArchive: (archive: Buffer | Readable, { path }: { path: string }) =>
        withContainer((target) =>
          target.extractArchive(Readable.from(archive, { objectMode: false }), path),
        ),
      update: () => withContainer(() => undefined),
      start: () => withContainer((target) => target.run(this.now())),
      wait: () => withContainer(() => ({ StatusCode: 0 })),
      rename: ({ name }: { name: string }) => withContainer((target) => (target.name = name)),
      remove: () => withContainer((target) => this.all.splice(this.all.indexOf(target), 1)),
    };
    return handle as unknown as Docker.Container;
  }

  async #call<T>(action: () => T): Promise<Awaited<T>> {
    this.#calls += 1;
    this.onCall(this.#calls);
    const { call: crashCall, isApplied } = this.crash ?? { call: Infinity, isApplied: false };
    // After the crash, no call has an effect.
    if (this.#calls > crashCall || (this.#calls === crashCall && !isApplied))
      throw new Error('killed');
    const result = await action();
    if (this.#calls === crashCall) throw new Error('killed');
    return result;
  }
}
