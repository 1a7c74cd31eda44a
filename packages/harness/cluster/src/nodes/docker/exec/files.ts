// Reads and writes the files in a container. If the container is running, this runs tar inside it,
// because Docker's archive API cannot see mounts such as the tmpfs at /run and /tmp. Otherwise it
// uses the archive API.
import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import { PassThrough, pipeline } from 'node:stream';
import type { Readable, Writable } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type Docker from 'dockerode';
import { engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import { pack } from '@corral/images/tar';
import type { FileKind, FileAccess } from '../../access/access.js';
import { tarPackCommand, toTarError, tarUnpackCommand } from '../../access/host-files.js';
import { mapArchive } from '../../access/tar-transform.js';
import { collectOutput } from './exec.js';
import { execStreaming } from './streaming-exec.js';
import { isWithin, pathsOverlap } from '../../../model/mounts/path-overlap.js';

const messageBytesMax = 16_384;
/** The bits of Go's os.FileMode, in which Docker reports a file's type. */
const [modeDirectory, modeSymlink] = [2 ** 31, 2 ** 27];
const modeSpecialFile = 2 ** 26 + 2 ** 25 + 2 ** 24 + 2 ** 21 + 2 ** 19;

type DockerFilesOptions = {
  readonly node: string;
  readonly isRunning: boolean;
  /** The paths from `--disk`. */
  readonly disks?: readonly string[];
  readonly container: () => Promise<Docker.Container>;
};

export class DockerFiles implements FileAccess {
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
    if (!this.#options.isRunning) return this.#kindViaArchiveApi(path, follow);
    const script =
      'if [ -L "$1" ] && [ -z "$2" ]; then echo link; elif [ -d "$1" ]; then echo folder; ' +
      'elif [ -f "$1" ]; then echo file; elif [ -e "$1" ]; then echo other; fi';
    const output = collectOutput(messageBytesMax);
    const { stream } = output;
    const args = ['sh', '-c', script, 'sh', path, follow ? 'follow' : ''];
    const code = await this.#exec(args, stream, stream);
    if (code !== 0) throw this.#wrapError(new Error(output.text().trim() || `exit code ${code}`));
    const kinds: readonly FileKind[] = ['file', 'folder', 'link', 'other'];
    return kinds.find((kind) => kind === output.text().trim());
  }

  async pack(dir: string, name: string): Promise<Readable> {
    const displayPath = `${this.prefix}${dir}`;
    if (!this.#options.isRunning) {
      const container = await this.#options.container();
      const path = name === '.' ? `${dir}/.` : posix.join(dir, name);
      this.#rejectDisk(path, pathsOverlap);
      const archive = await container.getArchive({ path });
      return pipeline(archive, new PassThrough(), () => undefined);
    }
    const out = new PassThrough();
    const stderr = collectOutput(messageBytesMax);
    this.#exec(tarPackCommand(dir, name), out, stderr.stream).then(
      (code) => {
        const tarError = toTarError(code, stderr.text(), displayPath, 'pack');
        if (tarError === undefined) out.end();
        else out.destroy(tarError);
      },
      (error: unknown) => out.destroy(error as Error),
    );
    return out;
  }

  async unpack(dir: string, archive: Readable): Promise<void> {
    const displayPath = `${this.prefix}${dir}`;
    if (!this.#options.isRunning) {
      this.#rejectDisk(dir, pathsOverlap);
      await this.#unpackViaArchiveApi(dir, archive);
      return;
    }
    let archiveError: Error | undefined;
    archive.once('error', (error) => (archiveError = error));
    // Use a separate input stream, so that tar also sees EOF if the archive fails.
    const input = new PassThrough();
    archive.pipe(input);
    archive.once('error', () => input.end());
    const output = collectOutput(messageBytesMax);
    const script = 'mkdir -p -- "$1" && shift && exec "$@"';
    const args = ['sh', '-c', script, 'sh', dir, ...tarUnpackCommand(dir)];
    const code = await this.#exec(args, output.stream, output.stream, input);
    if (archiveError !== undefined) throw archiveError;
    const tarError = toTarError(code, output.text(), displayPath, 'unpack');
    if (tarError !== undefined) throw tarError;
  }

  async #exec(
    args: readonly string[],
    stdout: Writable,
    stderr: Writable,
    stdin?: Readable,
  ): Promise<number> {
    const options = { environment: {}, cwd: '/', tty: false };
    try {
      const container = await this.#options.container();
      return await execStreaming(container, args, { stdin, stdout, stderr }, options);
    } catch (error) {
      throw this.#wrapError(error);
    }
  }

  async #kindViaArchiveApi(path: string, follow: boolean): Promise<FileKind | undefined> {
    this.#rejectDisk(path);
    const container = await this.#options.container();
    try {
      const response = (await container.infoArchive({ path })) as IncomingMessage;
      // Consume the response to release its connection.
      response.resume();
      const text = String(response.headers['x-docker-container-path-stat'] ?? '');
      const { mode, linkTarget } = JSON.parse(Buffer.from(text, 'base64').toString()) as {
        readonly mode: number;
        readonly linkTarget: string;
      };
      const bits = BigInt(mode);
      const hasBit = (bit: number): boolean => (bits & BigInt(bit)) !== 0n;
      if (hasBit(modeSymlink))
        return follow ? await this.#kindViaArchiveApi(linkTarget, true) : 'link';
      if (hasBit(modeDirectory)) return 'folder';
      return hasBit(modeSpecialFile) ? 'other' : 'file';
    } catch (error) {
      if (engineStatusCode(error) === 404) return undefined;
      throw this.#wrapError(error);
    }
  }

  /** Docker's archive API preserves file owners, so the entries are changed to root first. */
  async #unpackViaArchiveApi(dir: string, archive: Readable): Promise<void> {
    const container = await this.#options.container();
    try {
      if ((await this.#kindViaArchiveApi(dir, true)) === undefined) {
        const dirArchive = pack();
        dirArchive.entry({ name: posix.basename(dir), type: 'directory', mode: 0o755 });
        dirArchive.finalize();
        await container.putArchive(dirArchive.pipe(new PassThrough()), {
          path: posix.dirname(dir),
        });
      }
      const rootOwnedArchive = mapArchive(archive, (header) => ({
        ...header,
        uid: 0,
        gid: 0,
        uname: 'root',
        gname: 'root',
      }));
      await container.putArchive(rootOwnedArchive, { path: dir });
    } catch (error) {
      throw this.#wrapError(error);
    }
  }

  /**
   * Throws if `path` touches a disk from `--disk`. Docker's archive API cannot see the disk, and would access
   * the directory under its mount point instead.
   */
  #rejectDisk(path: string, touches = isWithin): void {
    const { node, disks = [] } = this.#options;
    const disk = disks.find((dir) => touches(posix.resolve('/', path), dir));
    if (disk === undefined) return;
    const message = `the disk at ${disk} can be accessed only while ${node} is running`;
    throw new ClusterError('E_FAILED', message, { remedies: ['start the node, and retry'] });
  }

  #wrapError(error: unknown): ClusterError {
    if (error instanceof ClusterError) return error;
    const { node } = this.#options;
    return new ClusterError(
      'E_FAILED',
      `cannot access the files of ${node}: ${engineErrorMessage(error)}`,
      {
        cause: error,
      },
    );
  }
}
