// Writes the shims that envtest finds instead of `kube-apiserver` and `etcd`, and serves their
// requests.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { errorMessage, shellQuote } from '@corral/kit';
import type { ShimResponse, ShimRequest } from './messages.js';
import type { ShimFiles } from './launcher.js';

type ShimOptions = {
  readonly files: ShimFiles;
  /** Decides what a shim should do. `signal` aborts when the shim exits. */
  readonly handleRequest: (request: ShimRequest, signal: AbortSignal) => Promise<ShimResponse>;
  /** The directory for the shims. It is created, and becomes KUBEBUILDER_ASSETS. */
  readonly dir: string;
};

const shimNames = ['kube-apiserver', 'etcd'];

export class ShimServer {
  readonly #options: ShimOptions;
  readonly #secret = randomUUID();
  readonly #server: Server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();

  private constructor(options: ShimOptions) {
    this.#options = options;
  }

  static async open(options: ShimOptions): Promise<ShimServer> {
    const server = new ShimServer(options);
    await once(server.#server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
    server.#writeShims();
    return server;
  }

  /**
   * The environment variables that point envtest at the shims. The TEST_ASSET_* variables are
   * needed because kubebuilder's `make test` overrides KUBEBUILDER_ASSETS, and they take precedence
   * over it.
   */
  get variables(): Readonly<Record<string, string>> {
    const { dir } = this.#options;
    return {
      KUBEBUILDER_ASSETS: dir,
      TEST_ASSET_KUBE_APISERVER: join(dir, 'kube-apiserver'),
      TEST_ASSET_ETCD: join(dir, 'etcd'),
    };
  }

  /**
   * Saves the `--help` output of kube-apiserver and etcd for the shims to print, because envtest reads it
   * before every start. `apiServer` is the path of the real binary.
   */
  async cacheHelp(apiServer: string): Promise<void> {
    const { dir } = this.#options;
    const cache = async (name: string, file: string): Promise<void> => {
      const { stdout, stderr } = await promisify(execFile)(file, ['--help']);
      writeFileSync(join(dir, `${name}.help`), stdout + stderr);
    };
    // Ignore errors: the program will fail again for envtest, which reports it.
    await Promise.allSettled([
      cache('kube-apiserver', apiServer),
      cache('etcd', join(dir, 'etcd')),
    ]);
  }

  /** Links kubectl into the directory of the shims, because envtest expects kubectl next to the other binaries. */
  linkKubectl(path: string): void {
    symlinkSync(path, join(this.#options.dir, 'kubectl'));
  }

  stopAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.stopAll();
    this.#server.close();
  }

  #writeShims(): void {
    const { dir, files } = this.#options;
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    const { port } = this.#server.address() as AddressInfo;
    for (const name of shimNames) {
      const command = [process.execPath, files.standIn, name].map(shellQuote).join(' ');
      const help = shellQuote(join(dir, `${name}.help`));
      const script = [
        '#!/bin/sh',
        `[ "$*" = --help ] && [ -f ${help} ] && exec /bin/cat ${help}`,
        `CORRAL_STAND_IN='${port} ${this.#secret}' exec ${command} "$@"\n`,
      ];
      writeFileSync(join(dir, name), script.join('\n'), { mode: 0o700 });
    }
  }

  async #serve(socket: Socket): Promise<void> {
    this.#sockets.add(socket);
    const exited = new AbortController();
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#sockets.delete(socket);
      exited.abort();
    });
    const lines = createInterface(socket).on('error', () => undefined);
    const response: ShimResponse = await once(lines, 'line', { signal: exited.signal })
      .then(([line]) => {
        const request = JSON.parse(line as string) as ShimRequest;
        if (request.secret !== this.#secret)
          throw new Error('it belongs to another corral process');
        return this.#options.handleRequest(request, exited.signal);
      })
      .catch((error: unknown) => ({ problem: errorMessage(error) }));
    socket.write(`${JSON.stringify(response)}\n`);
  }
}
