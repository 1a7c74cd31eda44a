// Reads the cloud-configs that are passed to a command, from a file or from stdin, and substitutes
// the node's address.
import { isIPv4 } from 'node:net';
import { resolve } from 'node:path';
import {
  checkUserData,
  parseUserData,
  substituteAddresses,
  readUserData,
  userDataBytesMax,
} from '@corral/cloudinit';
import type { Addresses, CloudConfig, DecodedUserData } from '@corral/cloudinit';
import {
  ClusterError,
  Redactor,
  collectLimited,
  errorMessage,
  escapeControls,
  readLimited,
  shellQuote,
  systemErrorCode,
} from '@corral/kit';
import type { Context } from '../../context/context.js';
import { consumeStdin } from '../../context/stdin.js';
import { UsageError } from '../../render/error.js';
import { rejectUncopiedExample } from '../../options/shipped-examples.js';

/** A decoded cloud-config. `file` is the name to show in messages. */
export type UserFile = {
  readonly file: string;
  readonly text: string;
  /** Warnings about file formats that Corral accepts, but real CoreOS machines do not. */
  readonly notes?: DecodedUserData['notes'];
};

export type AddressFlags = { readonly address?: string };

export type NodeAddress = {
  readonly address: string;
  /** True if `--address` was not given, so `address` is a placeholder. */
  readonly isExample: boolean;
  readonly addresses: Addresses;
};

/** The node address to use without `--address`. RFC 5737 reserves it for documentation. */
const exampleAddress = '192.0.2.1';

export function displayName(name: string): string {
  return name === '-' ? 'stdin' : escapeControls(name);
}

/** Reads a file, or stdin for `-`. Throws ClusterError E_CLOUD_CONFIG, with a remedy if there is one. */
export async function readUserFile(name: string, context: Context): Promise<Required<UserFile>> {
  const file = displayName(name);
  rejectUncopiedExample(name, context.folder);
  try {
    return { file, ...readUserData(await readBytes(name, context)) };
  } catch (error) {
    if (error instanceof UsageError || context.signal.aborted) throw error;
    if (systemErrorCode(error) === 'EISDIR') {
      throw new ClusterError('E_CLOUD_CONFIG', `${file} is a directory: specify files`, {
        remedies: [`corral cloud-config check ${shellQuote(name.replace(/\/+$/, ''))}/*.yaml`],
      });
    }
    const message = `cannot read ${file}: ${escapeControls(errorMessage(error))}`;
    throw new ClusterError('E_CLOUD_CONFIG', message, { cause: error });
  }
}

async function readBytes(
  name: string,
  { ends: stdio, folder: cwd, signal }: Context,
): Promise<Buffer> {
  if (name === '') throw new UsageError('the file name is empty');
  if (name !== '-') return readLimited(resolve(cwd, name), userDataBytesMax, { signal });
  if (stdio.stdin === undefined) throw new UsageError('-: stdin is not available');
  return consumeStdin(stdio.stdin, signal, (input) => collectLimited(input, userDataBytesMax));
}

/** Throws UsageError if `--address` is not an IPv4 address. */
export function readNodeAddress({ address }: AddressFlags): NodeAddress {
  if (address !== undefined && !isIPv4(address)) {
    throw new UsageError(`--address ${address}: must be an IPv4 address such as 10.0.0.1`);
  }
  const ip = address ?? exampleAddress;
  return {
    address: ip,
    isExample: address === undefined,
    addresses: { privateIpv4: ip, publicIpv4: ip },
  };
}

/**
 * Substitutes the node's addresses into the file, and parses it. Throws ClusterError E_CLOUD_CONFIG if the
 * file is not a cloud-config.
 */
export function parseCloudConfig({ file, text }: UserFile, addresses: Addresses): CloudConfig {
  const data = parseUserData(substituteAddresses(text, addresses));
  if (data.kind === 'cloud-config') return data.config;
  const [first] = checkUserData(text).findings;
  const { line = 1, column = 1, message = 'this is not a cloud-config' } = first ?? {};
  const shownMessage = new Redactor().addConfig(text).redact(message);
  const locatedMessage = `${file}:${line}:${column}  ${escapeControls(shownMessage)}`;
  throw new ClusterError('E_CLOUD_CONFIG', locatedMessage, { remedies: ['correct the file'] });
}
