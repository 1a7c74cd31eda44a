// The context that etcdctl commands receive, and the error that they throw to exit with a message.
import { CodedError } from '@corral/kit';
import type { ClientError } from '../errors.js';
import type { EtcdClient } from '../etcd-client.js';
import type { CallOptions, EtcdClientOptions } from '../sender.js';
import type { ConnectionOptions } from '../http-transport.js';
import type { Io } from '../command-line/io.js';
import type { ParsedCommandLine } from './flags.js';

export type CommandContext = Io & {
  readonly client: EtcdClient;
  /** Options for connecting to members directly. */
  readonly connection: ConnectionOptions;
  readonly parsed: ParsedCommandLine;
  readonly outputFormat: string;
  /** The value of --total-timeout. */
  readonly timeoutMs: number;
  /**
   * Returns call options whose timeout is what remains of --total-timeout. That timer starts with
   * the first call. Watches must not use these options.
   */
  readonly callOptions: () => CallOptions;
  /** Prints `text` if --debug is set. */
  readonly trace: (text: string) => void;
  /** Switches to the client URLs that the members advertise, unless --no-sync is set. */
  readonly sync: () => Promise<void>;
};

/** Returns options for a v3 client that connects to the same members as the same user. */
export function v3ClientOptions(context: CommandContext): EtcdClientOptions {
  const { client, connection, timeoutMs } = context;
  return { ...connection, endpoints: client.endpoints, timeoutMs };
}

/** Ends the command with `exitCode`. `text` is printed verbatim. */
export class EtcdctlExitError extends CodedError<'E_ETCDCTL_EXIT'> {
  readonly exitCode: number;

  constructor(exitCode: number, text: string) {
    super('E_ETCDCTL_EXIT', text);
    this.exitCode = exitCode;
  }
}

export function rejectArgs({ args }: ParsedCommandLine): void {
  if (args.length > 0) throw new EtcdctlExitError(1, 'No arguments accepted\n');
}

/** Returns only the server's message, which is what the member and auth commands print on failure. */
export function formatServerError({ details, message }: ClientError): string {
  const reason = details['message'];
  return `${typeof reason === 'string' ? reason : message}\n`;
}
