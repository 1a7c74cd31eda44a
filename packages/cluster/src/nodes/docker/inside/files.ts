// Accesses the files in a container. A running container uses its own tar, because Docker's archive
// API does not see mounts such as the tmpfs at /run and /tmp. A container that is not running uses
// the archive API.
import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import { PassThrough, pipeline } from 'node:stream';
import type { Readable, Writable } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type Docker from 'dockerode';
import { engineMessage, statusOf } from '@corral/images/engine';
import { pack } from '@corral/images/tar';
import type { FileKind, FileSide } from '../../access/access.js';
import { packWords, tarFailure, unpackWords } from '../../access/tar-here.js';
import { mapArchive } from '../../access/tar-entries.js';
import { collect } from './exec.js';
import { execForUser } from './user-exec.js';

const saidMax = 16_384;
/** The bits of Go's os.FileMode, in which Docker reports a file's type. */
const [goDirectory, goSymlink] = [2 ** 31, 2 ** 27];
const otherKinds = 2 ** 26 + 2 ** 25 + 2 ** 24 + 2 ** 21 + 2 ** 19;

export type DockerFilesOptions = {
  readonly node: string;
  readonly isRunning: boolean;
  readonly container: () => Promise<Docker.Container>;
};

export class DockerFiles implements FileSide {
  readonly prefix: string;
  readonly #options: DockerFilesOptions;

  constructor(options: DockerFilesOptions) {
    this.#options = options;
    this.prefix = `${options.node}:`;
  }

  async kindOf(
    path: string,
    { follow }: { readonly follow: boolean },
  ): Promise<FileKind | undefined> {
    if (!this.#options.isRunning) return this.#kindAtRest(path, follow);
    const script =
      'if [ -L "$1" ] && [ -z "$2" ]; then echo link; elif [ -d "$1" ]; then echo folder; ' +
      'elif [ -f "$1" ]; then echo file; elif [ -e "$1" ]; then echo other; fi';
    const said = collect(saidMax);
    const { stream } = said;
    await this.#exec(['sh', '-c', script, 'sh', path, follow ? 'follow' : ''], stream, stream);
    const kinds: readonly FileKind[] = ['file', 'folder', 'link', 'other'];
    return kinds.find((kind) => kind === said.text().trim());
  }

  async pack(folder: string, name: string): Promise<Readable> {
    const what = `${this.prefix}${folder}`;
    if (!this.#options.isRunning) {
      const container = await this.#options.container();
      const path = name === '.' ? `${folder}/.` : posix.join(folder, name);
      const archive = await container.getArchive({ path });
      return pipeline(archive, new PassThrough(), () => undefined);
    }
    const out = new PassThrough();
    const said = collect(saidMax);
    this.#exec(packWords(folder, name), out, said.stream).then(
      (code) => {
        const failure = tarFailure(code, said.text(), what, 'pack');
        if (failure === undefined) out.end();
        else out.destroy(failure);
      },
      (error: unknown) => out.destroy(error as Error),
    );
    return out;
  }

  async unpack(folder: string, archive: Readable): Promise<void> {
    const what = `${this.prefix}${folder}`;
    if (!this.#options.isRunning) {
      await this.#unpackAtRest(folder, archive);
      return;
    }
    let broken: Error | undefined;
    archive.once('error', (error) => (broken = error));
    // Use a separate input stream, so that tar also sees EOF if the archive fails.
    const input = new PassThrough();
    archive.pipe(input);
    archive.once('error', () => input.end());
    const said = collect(saidMax);
    const script = 'mkdir -p -- "$1" && shift && exec "$@"';
    const words = ['sh', '-c', script, 'sh', folder, ...unpackWords(folder)];
    const code = await this.#exec(words, said.stream, said.stream, input);
    if (broken !== undefined) throw broken;
    const failure = tarFailure(code, said.text(), what, 'unpack');
    if (failure !== undefined) throw failure;
  }

  async #exec(
    words: readonly string[],
    stdout: Writable,
    stderr: Writable,
    stdin?: Readable,
  ): Promise<number> {
    const options = { environment: {}, folder: '/', tty: false };
    try {
      const container = await this.#options.container();
      return await execForUser(container, words, { stdin, stdout, stderr }, options);
    } catch (error) {
      throw this.#failed(error);
    }
  }

  async #kindAtRest(path: string, follow: boolean): Promise<FileKind | undefined> {
    const container = await this.#options.container();
    try {
      const head = (await container.infoArchive({ path })) as IncomingMessage;
      // Consume the response to release its connection.
      head.resume();
      const text = String(head.headers['x-docker-container-path-stat'] ?? '');
      const { mode, linkTarget } = JSON.parse(Buffer.from(text, 'base64').toString()) as {
        readonly mode: number;
        readonly linkTarget: string;
      };
      const bits = BigInt(mode);
      const has = (bit: number): boolean => (bits & BigInt(bit)) !== 0n;
      if (has(goSymlink)) return follow ? await this.#kindAtRest(linkTarget, true) : 'link';
      if (has(goDirectory)) return 'folder';
      return has(otherKinds) ? 'other' : 'file';
    } catch (error) {
      if (statusOf(error) === 404) return undefined;
      throw this.#failed(error);
    }
  }

  /**
   * Extracts through Docker's archive API. That preserves the archive's owners, so they are first
   * changed to root.
   */
  async #unpackAtRest(folder: string, archive: Readable): Promise<void> {
    const container = await this.#options.container();
    try {
      if ((await this.#kindAtRest(folder, true)) === undefined) {
        const one = pack();
        one.entry({ name: posix.basename(folder), type: 'directory', mode: 0o755 });
        one.finalize();
        await container.putArchive(one.pipe(new PassThrough()), { path: posix.dirname(folder) });
      }
      const owned = mapArchive(archive, (header) => ({
        ...header,
        uid: 0,
        gid: 0,
        uname: 'root',
        gname: 'root',
      }));
      await container.putArchive(owned, { path: folder });
    } catch (error) {
      throw this.#failed(error);
    }
  }

  #failed(error: unknown): ClusterError {
    if (error instanceof ClusterError) return error;
    const { node } = this.#options;
    return new ClusterError(
      'E_FAILED',
      `cannot access the files of ${node}: ${engineMessage(error)}`,
      {
        cause: error,
      },
    );
  }
}
