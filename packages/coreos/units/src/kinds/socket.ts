// Socket units. An active socket unit holds its listening sockets open, and its service inherits
// them. While the service is down, clients wait in the kernel's queue. (systemd.socket(5))
import { chmodSync, chownSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { errorMessage, makeDirs } from '@corral/kit';
import { resolveInRoot } from '../files/root-paths.js';
import { UnitError } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import { findAccount } from '../processes/accounts.js';
import type { InheritedSocket } from '../services/command-builder.js';
import { readSharedList, readTriggeredUnitName } from './kind-options.js';
import type { UnitParseContext } from './kind-options.js';
import { hasPendingInput, openSocket, uniqueSocketName } from './listening-socket.js';
import type { ListeningSocket } from './listening-socket.js';
import type { PassiveUnitConfig, TriggerWatcherContext } from './passive-unit.js';
import { PollingWatcher } from './polling-watcher.js';
import type { PolledEventSource } from './polling-watcher.js';

type SocketAddress = { readonly location: string; readonly text: string } & (
  | {
      readonly kind: 'tcp' | 'udp';
      /** The host as written in the unit file. Undefined means any address. */
      readonly host: string | undefined;
      readonly port: number;
    }
  | { readonly kind: 'unix'; readonly path: string }
);

/** The Listen… options. An unsupported option maps to the reason why process nodes cannot provide it. */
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
  /** The name that the service sees in LISTEN_FDNAMES. */
  readonly name: string;
  readonly backlog: number;
  readonly mode: number;
  readonly dirMode: number;
  readonly user: string | undefined;
  readonly group: string | undefined;
  readonly isRemovedOnStop: boolean;
};

/**
 * The maximum number of sockets per unit. Programs inside a node are started through sh, which
 * supports only single-digit file descriptors.
 */
const socketsMax = 6;

export function readSocketUnit(options: UnitParseContext): PassiveUnitConfig {
  const { unit, values, expand } = options;
  const read = (assignment: Assignment): SocketAddress =>
    readAddress(assignment, expand(assignment.value));
  const addresses = readSharedList(options, 'Socket', listenOptions, read);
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
  if (values.boolean('Accept', false, 'Socket')) {
    const { file, line } = unit.list('Socket', 'Accept').at(-1) ?? { file: unit.name, line: 0 };
    const reason = 'is not supported by the embedded supervisor; use --runtime docker';
    throw new UnitError('E_UNIT_UNSUPPORTED', `${file}:${line}: Accept=yes ${reason}`);
  }
  const getExpanded = (key: string): string | undefined => {
    const value = unit.get('Socket', key);
    return value === undefined ? undefined : expand(value);
  };
  const socket = {
    addresses,
    name: getExpanded('FileDescriptorName') ?? unit.name,
    backlog: values.count([['Socket', 'Backlog']], 4096),
    mode: values.mode('SocketMode', 'Socket') ?? 0o666,
    dirMode: values.mode('DirectoryMode', 'Socket') ?? 0o755,
    user: getExpanded('SocketUser'),
    group: getExpanded('SocketGroup'),
    isRemovedOnStop: values.boolean('RemoveOnStop', false, 'Socket'),
  };
  return {
    triggeredUnitName: readTriggeredUnitName(options, 'Socket', 'Service'),
    createWatcher: (context) => new PollingWatcher(new SocketEventSource(socket, context), context),
  };
}

/** Parses the value of a Listen… option. Throws UnitError if it is invalid or unsupported. */
function readAddress({ key, file, line }: Assignment, value: string): SocketAddress {
  const location = `${file}:${line}`;
  const reason = listenOptions[key];
  if (reason !== undefined) throw unsupportedError(location, key, value, reason);
  const text = `${key}=${value}`;
  if (value.startsWith('/')) {
    if (key === 'ListenStream') return { location, text, kind: 'unix', path: value };
    throw unsupportedError(location, key, value, 'Corral does not open Unix datagram sockets');
  }
  if (value.startsWith('@')) {
    throw unsupportedError(
      location,
      key,
      value,
      'abstract sockets belong to the host, not to a node',
    );
  }
  const [, host, digits = ''] = /^(?:(\[[0-9a-f:]+\]|[0-9.]+):)?(\d{1,5})$/i.exec(value) ?? [];
  const port = Number(digits);
  if (port < 1 || port > 65_535) {
    const hint = 'use a port, ADDRESS:PORT or a path';
    throw new UnitError('E_UNIT_FILE', `${location}: ${text} is not a valid address: ${hint}`);
  }
  return { location, text, kind: key === 'ListenStream' ? 'tcp' : 'udp', host, port };
}

function unsupportedError(location: string, key: string, value: string, reason: string): UnitError {
  const message = `${location}: ${key}=${value} is not supported on process nodes: ${reason}`;
  return new UnitError('E_UNIT_UNSUPPORTED', message);
}

class SocketEventSource implements PolledEventSource {
  readonly waitingSubState = 'listening';
  readonly pollIntervalMs = 50;
  readonly #options: SocketOptions;
  readonly #context: TriggerWatcherContext;
  #sockets: readonly ListeningSocket[] = [];

  constructor(options: SocketOptions, context: TriggerWatcherContext) {
    this.#options = options;
    this.#context = context;
  }

  get passedSockets(): readonly InheritedSocket[] {
    return this.#sockets.map(({ fd }) => ({ fd, name: this.#options.name }));
  }

  async open(): Promise<void> {
    const { triggered } = this.#context;
    if (triggered.runHistory.isUp) {
      throw new Error(
        `${triggered.name} is already running and cannot receive the sockets: stop it first`,
      );
    }
    const results = await Promise.allSettled(
      this.#options.addresses.map((address) => this.#open(address)),
    );
    this.#sockets = results.flatMap((result) =>
      result.status === 'fulfilled' ? [result.value] : [],
    );
    const failed = results.find((result) => result.status === 'rejected');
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
        rmSync(resolveInRoot(this.#context.root, address.path, { followLast: false }));
      } catch {
        // Another process removed or replaced the socket file.
      }
    }
  }

  poll(): boolean {
    return hasPendingInput(this.#sockets);
  }

  async #open(address: SocketAddress): Promise<ListeningSocket> {
    const { backlog } = this.#options;
    const { location, text } = address;
    try {
      if (address.kind === 'unix') return await this.#openUnix(address.path);
      const host = resolveListenHost(this.#context.address, address);
      return await openSocket({ kind: address.kind, host, port: address.port }, backlog);
    } catch (cause) {
      if (cause instanceof UnitError) throw cause;
      const message = `${location}: ${text} cannot be opened: ${describeErrorCode(errorMessage(cause))}`;
      throw new UnitError('E_UNIT_START', message, { cause });
    }
  }

  async #openUnix(path: string): Promise<ListeningSocket> {
    const { backlog, mode, dirMode, user, group } = this.#options;
    const { root } = this.#context;
    const hostPath = resolveInRoot(root, path, { followLast: false });
    const dir = dirname(hostPath);
    makeDirs(dir, dirMode);
    const name = uniqueSocketName();
    const socket = await openSocket({ kind: 'unix', dir, name }, backlog);
    const tempPath = join(dir, name);
    try {
      chmodSync(tempPath, mode);
      // Only root can change the owner. An unprivileged node does not need to, because all of its
      // users share one user ID.
      if ((user ?? group) !== undefined && process.geteuid?.() === 0) {
        const { uid, gid } = findAccount(root, user, group);
        chownSync(tempPath, uid, gid);
      }
      renameSync(tempPath, join(dir, basename(hostPath)));
      return socket;
    } catch (error) {
      rmSync(tempPath, { force: true });
      socket.close();
      throw error;
    }
  }
}

function describeErrorCode(code: string): string {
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
 * Returns the address to bind. Wildcard and loopback addresses map to the node's address. Throws
 * UnitError for an address that does not belong to the node.
 */
function resolveListenHost(
  nodeAddress: string | undefined,
  { host, text, location }: SocketAddress & { readonly kind: 'tcp' | 'udp' },
): string {
  if (nodeAddress === undefined) {
    throw new UnitError(
      'E_UNIT_START',
      `${location}: ${text}: this node has no address of its own`,
    );
  }
  const localHosts = [undefined, '0.0.0.0', '127.0.0.1', '[::]', '[::1]', nodeAddress];
  if (localHosts.includes(host)) return nodeAddress;
  const reason = `this node has only the address ${nodeAddress}`;
  throw new UnitError('E_UNIT_START', `${location}: ${text} cannot be opened: ${reason}`);
}
