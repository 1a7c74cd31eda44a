// Data sources without metadata: a file, a URL, or a URL on the kernel command line.
import { withoutPassword } from '@corral/kit';
import { limits } from '../read/limits.js';
import type { Fetcher } from './fetcher.js';
import { checkPathAvailability, readFileIfExists, readSourceFile } from './files.js';
import type { DataSource, Dependencies } from './data-source.js';

export function fileSource(file: string): DataSource {
  return {
    type: 'local-file',
    location: file,
    mayBecomeAvailable: true,
    checkAvailability: () => checkPathAvailability(file),
    userData: () => readSourceFile(file, limits.textBytes),
  };
}

export function urlSource(url: string, fetcher: Fetcher): DataSource {
  return {
    type: 'url',
    location: withoutPassword(url),
    mayBecomeAvailable: true,
    checkAvailability: (signal) => fetcher.checkAvailability(url, signal),
    userData: () => fetcher.get(url, {}, limits.textBytes),
  };
}

/** The kernel parameter that holds the URL. (coreos-cloudinit 1.9.3, datasource/proc_cmdline) */
const urlParameter = 'cloud-config-url';

export function procCmdlineSource(
  file: string,
  fetcher: Fetcher,
  { log }: Pick<Dependencies, 'log'>,
): DataSource {
  const url = findUrlParameter(readFileIfExists(file)?.toString('utf8') ?? '', log);
  return {
    type: 'proc-cmdline',
    location: withoutPassword(url),
    mayBecomeAvailable: false,
    // Check only that a URL is set. It is not contacted until the user-data is fetched.
    checkAvailability: () =>
      url === '' ? `there is no ${urlParameter}=URL in ${file}` : undefined,
    userData: () => fetcher.get(url, {}, limits.textBytes),
  };
}

/** Returns the value of the last cloud-config-url parameter, or '' if there is none. */
function findUrlParameter(text: string, log: (line: string) => void): string {
  let url = '';
  for (const arg of text.trim().split(' ')) {
    const equalsIndex = arg.indexOf('=');
    const name = equalsIndex < 0 ? arg : arg.slice(0, equalsIndex);
    if (name.replaceAll('_', '-') !== urlParameter) continue;
    if (equalsIndex < 0) log(`Found ${urlParameter} in /proc/cmdline with no value, ignoring.`);
    else url = arg.slice(equalsIndex + 1);
  }
  return url;
}

/**
 * The CloudSigma source is never available. CloudSigma provides its data on the second serial port,
 * which this program cannot read.
 */
export function cloudsigmaSource(productFile: string): DataSource {
  return {
    type: 'server-context',
    location: 'the server context',
    mayBecomeAvailable: false,
    checkAvailability() {
      const product = readFileIfExists(productFile)?.toString('utf8') ?? '';
      return product.startsWith('CloudSigma')
        ? 'the server context is provided on a serial port, which this program does not read; ' +
            'pass the user-data with -from-file=FILE or -from-url=URL'
        : 'this machine is not a CloudSigma server';
    },
    userData: () => Buffer.alloc(0),
  };
}
