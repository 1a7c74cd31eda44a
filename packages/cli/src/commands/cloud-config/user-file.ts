// The cloud-configs that a command is given: read from a file or from stdin, with addresses in place.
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
  collectLimited,
  errorMessage,
  escapeControls,
  readLimited,
  shellQuote,
  systemErrorCode,
} from '@corral/kit';
import type { Context } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { offerExample } from '../../options/shipped-examples.js';

/** `file` is what people call it. */
export type UserFile = {
  readonly file: string;
  readonly text: string;
  /** How other machines take the way in which it was saved. */
  readonly notes?: DecodedUserData['notes'];
};

export type AddressFlags = { readonly address?: string };

export type ChosenAddress = {
  readonly address: string;
  /** Nobody gave one. */
  readonly isExample: boolean;
  readonly addresses: Addresses;
};

/** For documentation; no machine has it. (RFC 5737) */
const exampleAddress = '192.0.2.1';

export function fileName(name: string): string {
  return name === '-' ? 'stdin' : escapeControls(name);
}

/** Throws ClusterError E_CLOUD_CONFIG, with what to do. */
export async function readUserFile(name: string, context: Context): Promise<Required<UserFile>> {
  const file = fileName(name);
  offerExample(name, context.folder);
  try {
    return { file, ...readUserData(await bytesOf(name, context)) };
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (systemErrorCode(error) === 'EISDIR') {
      throw new ClusterError('E_CLOUD_CONFIG', `${file} is a directory: specify files`, {
        remedies: [`corral cloud-config check ${shellQuote(name.replace(/\/+$/, ''))}/*.yaml`],
      });
    }
    const message = `cannot read ${file}: ${escapeControls(errorMessage(error))}`;
    throw new ClusterError('E_CLOUD_CONFIG', message, { cause: error });
  }
}

async function bytesOf(name: string, { ends, folder }: Context): Promise<Buffer> {
  if (name === '') throw new UsageError('the file name is empty');
  if (name !== '-') return readLimited(resolve(folder, name), userDataBytesMax);
  if (ends.stdin === undefined) throw new UsageError('-: stdin is not available');
  try {
    // The default iterator would destroy stdin with an error, which crashes the process.
    return await collectLimited(ends.stdin.iterator({ destroyOnReturn: false }), userDataBytesMax);
  } finally {
    ends.stdin.destroy();
  }
}

/** Throws UsageError for what is no address. */
export function chosenAddress({ address }: AddressFlags): ChosenAddress {
  if (address !== undefined && !isIPv4(address)) {
    throw new UsageError(`--address ${address}: must be an IPv4 address such as 10.0.0.1`);
  }
  const chosen = address ?? exampleAddress;
  return {
    address: chosen,
    isExample: address === undefined,
    addresses: { privateIpv4: chosen, publicIpv4: chosen },
  };
}

/** Throws ClusterError E_CLOUD_CONFIG for what is no cloud-config, and cannot be applied at all. */
export function configOf({ file, text }: UserFile, addresses: Addresses): CloudConfig {
  const data = parseUserData(substituteAddresses(text, addresses));
  if (data.kind === 'cloud-config') return data.config;
  const [first] = checkUserData(text).findings;
  const { line = 1, column = 1, message = 'this is not a cloud-config' } = first ?? {};
  const words = `${file}:${line}:${column}  ${escapeControls(message)}`;
  throw new ClusterError('E_CLOUD_CONFIG', words, { remedies: ['correct the file'] });
}
