// Determines this machine's ID, and the address through which it reaches other hosts.
import { networkInterfaces } from 'node:os';
import { TooLargeError, defaultInterface, errorMessage, readLimitedSync } from '@corral/kit';
import { FleetError } from '../model/errors.js';

const idFileBytesMax = 64 * 1024;

/** Reads the machine ID from `file`. Throws FleetError E_FLEETD_CONFIG if it is missing or invalid. */
export function readMachineId(file: string): string {
  const id = readText(file).trim();
  // Restrict the characters, because the ID becomes part of registry keys.
  if (/^[\w.:-]+$/.test(id)) return id;
  const reason = id === '' ? 'is empty' : `contains ${JSON.stringify(id.slice(0, 40))}`;
  throw machineIdError(`${file} ${reason}. Run systemd-machine-id-setup to create a new ID`);
}

function readText(file: string): string {
  try {
    return readLimitedSync(file, idFileBytesMax).toString();
  } catch (error) {
    throw machineIdError(
      error instanceof TooLargeError ? `${file}: ${error.message}` : errorMessage(error),
    );
  }
}

function machineIdError(reason: string): FleetError {
  return new FleetError('E_FLEETD_CONFIG', `unable to determine local machine ID: ${reason}`);
}

/** Returns the first IPv4 address of the interface with the default route, or else of any external interface. */
export function localAddress(
  routes?: string,
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
): string {
  const externalAddresses = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ family, internal, address }) => {
        return family === 'IPv4' && !internal && !address.startsWith('169.254.');
      })
      .map(({ address }) => ({ name, address })),
  );
  const defaultInterfaceName = defaultInterface(routes);
  return (
    (externalAddresses.find(({ name }) => name === defaultInterfaceName) ?? externalAddresses[0])
      ?.address ?? ''
  );
}
