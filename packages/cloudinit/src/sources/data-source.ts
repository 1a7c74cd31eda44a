// The interface of a data source, which provides user-data and metadata. Only one source is used
// per run, and sources are never merged.
import type { Clock } from '@corral/kit';
import type { ProgramRunner } from '@corral/units';
import type { Addresses } from '../read/substitute.js';

/** The information that a cloud platform provides about a machine. */
export type Metadata = {
  readonly hostname: string;
  readonly sshKeys: readonly string[];
  readonly addresses: Addresses;
  /**
   * The input for -convert-netconf: text for a config drive, the whole parsed JSON document for
   * DigitalOcean and Packet, or an object of guestinfo keys for VMware. Undefined if the platform
   * provides none.
   */
  readonly network: unknown;
};

export const emptyMetadata: Metadata = {
  hostname: '',
  sshKeys: [],
  addresses: {},
  network: undefined,
};

type Awaitable<T> = T | Promise<T>;

export type DataSource = {
  /** The name of this type of source, as the original coreos-cloudinit logs it. */
  readonly type: string;
  /** The file or URL of the user-data, for messages. */
  readonly location: string;
  /** Whether an unavailable source may become available later, so that polling makes sense. */
  readonly mayBecomeAvailable: boolean;
  /** Returns the reason why the source cannot be read now, or undefined if it is available. */
  checkAvailability(signal: AbortSignal): Awaitable<string | undefined>;
  /** Returns an empty buffer if there is no user-data. */
  userData(): Awaitable<Buffer>;
  /** Absent if this type of source has no metadata. */
  metadata?(): Awaitable<Metadata>;
};

/** The machine that the program runs on. Tests pass a fake. */
export type HostSystem = {
  readonly root: string;
  readonly clock: Clock;
  readonly run: ProgramRunner;
  /** The base URL of GitHub's API, with a trailing slash. */
  readonly githubApi: string;
};

export type Dependencies = HostSystem & {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly log: (line: string) => void;
  /** The maximum number of attempts to fetch a URL. */
  readonly fetchAttempts: number;
};
