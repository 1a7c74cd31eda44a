// Lists and validates the FLANNELD_* options for `corral up --set`. The CLI loads this module at
// every start, so it must not import a server or an etcd client.
import { errorMessage } from '@corral/kit';
import { checkInterfaceSettings } from './interface.js';
import { flags, readSettings } from './settings.js';

export const optionNames: readonly string[] = Object.keys(flags).filter(
  (name) => name !== 'help' && name !== 'version',
);

/** Returns the reason why flanneld would reject the variables, if any. Reads no files. */
export function checkOptions(environment: Readonly<Record<string, string>>): string | undefined {
  try {
    const result = readSettings([], environment);
    if (result.kind === 'exit') return 'flanneld would print its help or version, and exit';
    const { 'iface-regex': ifaceRegex, 'public-ip': publicIp } = result.settings;
    checkInterfaceSettings({ ifaceRegex, publicIp });
    return undefined;
  } catch (error) {
    return errorMessage(error).replaceAll('\n', ' ');
  }
}
