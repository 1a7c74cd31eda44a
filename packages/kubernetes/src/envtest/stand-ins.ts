// The programs that envtest finds in place of `kube-apiserver` and `etcd`. Its API server is the real one, on another
// port and on our cluster; the witness has the port and the certificate that envtest chose.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { errorMessage, shellWord } from '@corral/kit';
import { freePort } from '@corral/witness/kubernetes';
import type { KubernetesWitness } from '@corral/witness/kubernetes';
import { wordsOf } from '../control-plane/control-plane.js';
import type { Programs } from '../control-plane/programs.js';
import type { Secrets } from '../control-plane/secrets.js';
import { valueOf, without } from './flags.js';

export type Question = {
  readonly secret: string;
  readonly program: string;
  readonly words: readonly string[];
  readonly cwd: string;
};
export type Answer = { readonly words: readonly string[] } | { readonly problem: string };

/** Files that Node runs. */
export type OwnFiles = {
  /** stand-in-main.ts, built. */
  readonly standIn: string;
  readonly etcd: string;
};

export type StandInOptions = {
  readonly programs: Programs;
  readonly files: OwnFiles;
  readonly etcdServers: readonly string[];
  readonly secrets: Secrets;
  readonly witness: KubernetesWitness;
  /** It is made, and is KUBEBUILDER_ASSETS. */
  readonly folder: string;
};

/** The keys of their API servers begin so. */
export const envtestPrefix = '/envtest-';
const trustFlag = 'requestheader-client-ca-file';

export class StandIns {
  readonly #options: StandInOptions;
  readonly #secret = randomUUID();
  readonly #server: Server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  /** The client URLs of each etcd that envtest has started. */
  readonly #etcds: (readonly string[])[] = [];

  private constructor(options: StandInOptions) {
    this.#options = options;
  }

  static async open(options: StandInOptions): Promise<StandIns> {
    const standIns = new StandIns(options);
    await once(standIns.#server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
    standIns.#writePrograms();
    return standIns;
  }

  /** `make test` of kubebuilder sets KUBEBUILDER_ASSETS by itself; the others count for more. */
  get variables(): Readonly<Record<string, string>> {
    const { folder } = this.#options;
    return {
      KUBEBUILDER_ASSETS: folder,
      TEST_ASSET_KUBE_APISERVER: join(folder, 'kube-apiserver'),
      TEST_ASSET_ETCD: join(folder, 'etcd'),
    };
  }

  /** Ends the programs that tests have left behind. */
  clear(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.clear();
    this.#server.close();
  }

  #writePrograms(): void {
    const { folder, files, programs } = this.#options;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { port } = this.#server.address() as AddressInfo;
    for (const name of ['kube-apiserver', 'etcd']) {
      const start = [process.execPath, files.standIn, name].map(shellWord).join(' ');
      const script = `#!/bin/sh\nCORRAL_STAND_IN='${port} ${this.#secret}' exec ${start} "$@"\n`;
      writeFileSync(join(folder, name), script, { mode: 0o700 });
    }
    if (programs.kubectl !== undefined) symlinkSync(programs.kubectl, join(folder, 'kubectl'));
  }

  async #serve(socket: Socket): Promise<void> {
    this.#sockets.add(socket);
    const gone = new AbortController();
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#sockets.delete(socket);
      gone.abort();
    });
    const lines = createInterface(socket).on('error', () => undefined);
    const answer: Answer = await once(lines, 'line', { signal: gone.signal })
      .then(([line]) => this.#wordsFor(JSON.parse(line as string) as Question, gone.signal))
      .then(
        (words) => ({ words }),
        (error: unknown) => ({ problem: errorMessage(error) }),
      );
    socket.write(`${JSON.stringify(answer)}\n`);
  }

  async #wordsFor(question: Question, gone: AbortSignal): Promise<readonly string[]> {
    const { secret, program, words } = question;
    const { files, programs } = this.#options;
    if (secret !== this.#secret) throw new Error('it belongs to another run of corral');
    if (program === 'etcd') {
      this.#etcds.push(valueOf(words, 'listen-client-urls')?.split(',') ?? []);
      return [process.execPath, files.etcd, ...words];
    }
    const isQuestion = words.some((word) => /^(-h|--help|--version)(=|$)/.test(word));
    if (isQuestion) return [programs.apiServer, ...words];
    const flags = { ...(await this.#standBefore(question, gone)), ...this.#storeFor(words) };
    // Lists of names add up; all other flags are ours now.
    const replaced = Object.keys(flags).filter((name) => !name.endsWith('-headers'));
    return [programs.apiServer, ...without(words, replaced), ...wordsOf(flags)];
  }

  /** Gives the flags with which the real server stands behind the witness. */
  async #standBefore({ words, cwd }: Question, gone: AbortSignal): Promise<Record<string, string>> {
    const { secrets, witness } = this.#options;
    const read = (flag: string, usual?: string): string | undefined => {
      const file = valueOf(words, flag) ?? usual;
      return file === undefined ? undefined : readFileSync(resolve(cwd, file), 'utf8');
    };
    const folder = valueOf(words, 'cert-dir') ?? '/var/run/kubernetes';
    const certificate = {
      cert: read('tls-cert-file', join(folder, 'apiserver.crt')) ?? '',
      key: read('tls-private-key-file', join(folder, 'apiserver.key')) ?? '',
    };
    const [trusted, clientCa] = [read(trustFlag), read('client-ca-file')];
    const port = await freePort();
    const front = await witness.standBefore({
      server: { port, ca: secrets.ca, front: secrets.front },
      host: valueOf(words, 'bind-address') ?? '127.0.0.1',
      port: Number(valueOf(words, 'secure-port') ?? 6443),
      certificate,
      clientCa,
    });
    if (gone.aborted) front.close();
    else gone.addEventListener('abort', () => front.close());
    const names = valueOf(words, 'requestheader-allowed-names') ?? '';
    return {
      ...secrets.servingFlags,
      'secure-port': String(port),
      // Tests of aggregated APIs have a proxy of their own that the server trusts.
      ...(trusted && { [trustFlag]: secrets.write(`ca-${port}.crt`, `${trusted}\n${secrets.ca}`) }),
      ...(names !== '' && { 'requestheader-allowed-names': `${names},witness` }),
    };
  }

  /** Faults of the cluster reach an API server whose etcd is envtest's. Its keys last as long as that etcd would. */
  #storeFor(words: readonly string[]): Record<string, string> {
    const [url = ''] = valueOf(words, 'etcd-servers')?.split(',') ?? [];
    const etcd = this.#etcds.findLastIndex((urls) => urls.includes(url));
    if (etcd === -1) return {};
    return {
      'etcd-servers': this.#options.etcdServers.join(),
      'etcd-prefix': `${envtestPrefix}${etcd}`,
    };
  }
}
