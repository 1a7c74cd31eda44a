// What the commands of etcdctl are given, and how they end.
import { CodedError } from '@corral/kit';
import type { ClientError } from '../errors.js';
import type { EtcdClient } from '../etcd-client.js';
import type { CallOptions, EtcdClientOptions } from '../client.js';
import type { ConnectionOptions } from '../request.js';
import type { Io } from '../command-line/io.js';
import type { Parsed } from './flags.js';

export type CommandContext = Io & {
  readonly client: EtcdClient;
  /** How members are dialled directly. */
  readonly connection: ConnectionOptions;
  readonly parsed: Parsed;
  readonly form: string;
  /** --total-timeout. */
  readonly timeoutMs: number;
  /** What is left of --total-timeout, which begins with the first call. Not for watches. */
  readonly limits: () => CallOptions;
  /** Prints with --debug. */
  readonly trace: (text: string) => void;
  /** Learns the members' own addresses, unless --no-sync. */
  readonly sync: () => Promise<void>;
};

/** For a client of the v3 API that reaches the same members as the same user. */
export function otherApiOptions(context: CommandContext): EtcdClientOptions {
  const { client, connection, timeoutMs } = context;
  return { ...connection, endpoints: client.endpoints, timeoutMs };
}

/** A message and its exit code; `text` is printed as it stands. */
export class EtcdctlExit extends CodedError<'E_ETCDCTL_EXIT'> {
  readonly exitCode: number;

  constructor(exitCode: number, text: string) {
    super('E_ETCDCTL_EXIT', text);
    this.exitCode = exitCode;
  }
}

export function refuseWords({ words }: Parsed): void {
  if (words.length > 0) throw new EtcdctlExit(1, 'No arguments accepted\n');
}

/** The words of the server alone, as commands on members and auth end with them. */
export function serverWords({ details, message }: ClientError): string {
  const reason = details['message'];
  return `${typeof reason === 'string' ? reason : message}\n`;
}
