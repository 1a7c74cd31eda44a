// Socket units. Parses their options and holds their sockets while they are active. The service
// receives the sockets themselves. They stay open while it is down, and clients wait in the
// meantime. (systemd.socket(5))
import { chmodSync, chownSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { errorMessage } from '@corral/kit';
import { resolveBelow } from '../files/rooted.js';
import { UnitError } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import { findAccount } from '../processes/accounts.js';
import type { PassedSocket } from '../services/command-builder.js';
import { readList, triggeredName } from './kind-options.js';
import type { KindOptions } from './kind-options.js';
import { hasTraffic, openSocket, uniqueName } from './listening-socket.js';
import type { ListeningSocket } from './listening-socket.js';
import type { PassiveUnitFile, WatchParts } from './passive-unit.js';
import { PollingWatch } from './polling-watch.js';
import type { PolledEvents } from './polling-watch.js';

type SocketAddress = { readonly where: string; readonly text: string } & (
  | {
      readonly kind: 'tcp' | 'udp';
      /** The host as written in the unit file. Undefined means any address. */
      readonly host: string | undefined;
      readonly port: number;
    }
  | { readonly kind: 'unix'; readonly path: string }
);

/** The Listen… options. A value is the reason why process nodes do not support that option. */
const listenOptions: Readonly<Record<string, string | undefined>> = {
  ListenStream: undefined,
  ListenDatagram: undefined,
  ListenSequentialPacket: 'Corral does not open sequential packet sockets',
  ListenFIFO: 'Corral does not open FIFOs',
  ListenSpecial: 'process nodes have no devices',
  ListenNetlink: "netlink messages belong to the host's kernel, not to a node",
  ListenMessageQueue: 'Corral does not open message queues',
  ListenUSBFunction: 'process nodes have no devices',
};

type SocketOptions = {
  readonly addresses: readonly SocketAddress[];
  /** For LISTEN_FDNAMES. */
  readonly name: string;
  readonly backlog: number;
  readonly mode: number;
  readonly folderMode: number;
  readonly user: string | undefined;
  readonly group: string | undefined;
  readonly isRemovedOnStop: boolean;
};

/** Programs inside a node are started by sh, which supports only single-digit file descriptors. */
const socketsMax = 6;

export function readSocket(options: KindOptions): PassiveUnitFile {
  const { unit, values, expand } = options;
  const read = (one: Assignment): SocketAddress => readAddress(one, expand(one.value));
  const addresses = readList(options, 'Socket', listenOptions, read);
  if (addresses.length === 0) {
    const message = `${unit.name} has nothing to listen on: it needs ListenStream= or ListenDatagram=`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  if (addresses.length > socketsMax) {
    const message = `${unit.name} listens on ${addresses.length} addresses`;
    throw new UnitError(
      'E_UNIT_UNSUPPORTED',
      `${message}; process nodes support at most ${socketsMax}`,
    );
  }
  if (values.isSet('Accept', false, 'Socket')) {
    const { file, line } = unit.list('Socket', 'Accept').at(-1) ?? { file: unit.name, line: 0 };
    const why = 'is not supported by the embedded supervisor; use --runtime docker';
    throw new UnitError('E_UNIT_UNSUPPORTED', `${file}:${line}: Accept=yes ${why}`);
  }
  const named = (key: string): string | undefined => {
    const value = unit.get('Socket', key);
    return value === undefined ? undefined : expand(value);
  };
  const socket = {
    addresses,
    name: named('FileDescriptorName') ?? unit.name,
    backlog: values.count([['Socket', 'Backlog']], 4096),
    mode: values.mode('SocketMode', 'Socket') ?? 0o666,
    folderMode: values.mode('DirectoryMode', 'Socket') ?? 0o755,
    user: named('SocketUser'),
    group: named('SocketGroup'),
    isRemovedOnStop: values.isSet('RemoveOnStop', false, 'Socket'),
  };
  return {
    triggers: triggeredName(options, 'Socket', 'Service'),
    watch: (parts) => new PollingWatch(new SocketEvents(socket, parts), parts),
  };
}

/** Throws UnitError. */
function readAddress({ key, file, line }: Assignment, value: string): SocketAddress {
  const where = `${file}:${line}`;
  const why = listenOptions[key];
  if (why !== undefined) throw refusal(where, key, value, why);
  const text = `${key}=${value}`;
  if (value.startsWith('/')) {
    if (key === 'ListenStream') return { where, text, kind: 'unix', path: value };
    throw refusal(where, key, value, 'Corral does not open Unix datagram sockets');
  }
  if (value.startsWith('@')) {
    throw refusal(where, key, value, 'abstract sockets belong to the host, not to a node');
  }
  const [, host, digits = ''] = /^(?:(\[[0-9a-f:]+\]|[0-9.]+):)?(\d{1,5})$/i.exec(value) ?? [];
  const port = Number(digits);
  if (port < 1 || port > 65_535) {
    const hint = 'use a port, ADDRESS:PORT or a path';
    throw new UnitError('E_UNIT_FILE', `${where}: ${text} is not a valid address: ${hint}`);
  }
  return { where, text, kind: key === 'ListenStream' ? 'tcp' : 'udp', host, port };
}

function refusal(where: string, key: string, value: string, why: string): UnitError {
  const message = `${where}: ${key}=${value} is not supported on process nodes: ${why}`;
  return new UnitError('E_UNIT_UNSUPPORTED', message);
}

class SocketEvents implements PolledEvents {
  readonly waiting = 'listening';
  readonly lookMs = 50;
  readonly #options: SocketOptions;
  readonly #parts: WatchParts;
  #sockets: readonly ListeningSocket[] = [];

  constructor(options: SocketOptions, parts: WatchParts) {
    this.#options = options;
    this.#parts = parts;
  }

  get passed(): readonly PassedSocket[] {
    return this.#sockets.map(({ fd }) => ({ fd, name: this.#options.name }));
  }

  async open(): Promise<void> {
    const { triggered } = this.#parts;
    if (triggered.activity.isUp) {
      throw new Error(
        `${triggered.name} is already running and cannot receive the sockets: stop it first`,
      );
    }
    const opened = await Promise.allSettled(
      this.#options.addresses.map((address) => this.#open(address)),
    );
    this.#sockets = opened.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    const failed = opened.find((one) => one.status === 'rejected');
    if (failed === undefined) return;
    this.close();
    throw failed.reason;
  }

  close(): void {
    for (const socket of this.#sockets) socket.close();
    this.#sockets = [];
    if (!this.#options.isRemovedOnStop) return;
    for (const address of this.#options.addresses) {
      if (address.kind !== 'unix') continue;
      try {
        rmSync(resolveBelow(this.#parts.root, address.path, { followLast: false }));
      } catch {
        // Another process removed or replaced the socket file.
      }
    }
  }

  happen(): boolean {
    return hasTraffic(this.#sockets);
  }

  async #open(address: SocketAddress): Promise<ListeningSocket> {
    const { backlog } = this.#options;
    const { where, text } = address;
    try {
      if (address.kind === 'unix') return await this.#openUnix(address.path);
      const host = hostOn(this.#parts.address, address);
      return await openSocket({ kind: address.kind, host, port: address.port }, backlog);
    } catch (cause) {
      if (cause instanceof UnitError) throw cause;
      const message = `${where}: ${text} cannot be opened: ${reasonOf(errorMessage(cause))}`;
      throw new UnitError('E_UNIT_START', message, { cause });
    }
  }

  async #openUnix(path: string): Promise<ListeningSocket> {
    const { backlog, mode, folderMode, user, group } = this.#options;
    const { root } = this.#parts;
    const place = resolveBelow(root, path, { followLast: false });
    const folder = dirname(place);
    mkdirSync(folder, { recursive: true, mode: folderMode });
    const name = uniqueName();
    const socket = await openSocket({ kind: 'unix', folder, name }, backlog);
    const made = join(folder, name);
    try {
      chmodSync(made, mode);
      // Only root can change the owner. Otherwise all users of the node share one ID.
      if ((user ?? group) !== undefined && process.geteuid?.() === 0) {
        const { uid, gid } = findAccount(root, user, group);
        chownSync(made, uid, gid);
      }
      renameSync(made, join(folder, basename(place)));
      return socket;
    } catch (error) {
      rmSync(made, { force: true });
      socket.close();
      throw error;
    }
  }
}

function reasonOf(code: string): string {
  switch (code) {
    case 'EADDRINUSE':
      return 'the address is already in use';
    case 'EACCES':
      return 'only root may use ports below 1024';
    default:
      return code;
  }
}

/**
 * Maps wildcard and loopback addresses to the node's address. Throws UnitError for an address that
 * is not the node's.
 */
function hostOn(
  node: string | undefined,
  { host, text, where }: SocketAddress & { readonly kind: 'tcp' | 'udp' },
): string {
  if (node === undefined) {
    throw new UnitError('E_UNIT_START', `${where}: ${text}: this node has no address of its own`);
  }
  const own = [undefined, '0.0.0.0', '127.0.0.1', '[::]', '[::1]', node];
  if (own.includes(host)) return node;
  const why = `this node has only the address ${node}`;
  throw new UnitError('E_UNIT_START', `${where}: ${text} cannot be opened: ${why}`);
}
