// Implements `corral cloud-config serve`, which serves the validator's web page until Ctrl-C.
import { once } from 'node:events';
import { isIP } from 'node:net';
import { readPort, startValidator } from '@corral/validator';
import { printOut, printErr } from '../../context/context.js';
import { openInBrowser } from '../../context/browser.js';
import type { Context } from '../../context/context.js';
import { printObject } from '../../render/objects.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions } from '../../options/output-format.js';

export type ServeFlags = CommonOptions & {
  readonly port?: string;
  readonly host?: string;
  readonly allowHost?: readonly string[];
  readonly open?: boolean;
};

export async function runServe(
  flags: ServeFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = readOutputFormat(flags);
  const { host = '127.0.0.1', port, allowHost: names = [], quiet = false } = flags;
  const validator = await startValidator({
    host,
    port: port === undefined ? undefined : readPort(port),
    names,
  });
  try {
    const { url } = validator;
    if (format === 'table') printOut(context, `${url}\n`);
    else await printObject(context, format, { url });
    if (!isLoopback(host)) {
      printErr(context, 'warning: anyone who can reach this address can use the validator\n');
    }
    if (flags.open === true && !(await openInBrowser(url, context.environment))) {
      printErr(context, `could not start a browser: open ${url} manually\n`);
    }
    if (!quiet) printErr(context, 'the validator is running; press Ctrl-C to stop it\n');
    if (!context.signal.aborted) await once(context.signal, 'abort');
  } finally {
    await validator.close();
  }
  exit(130);
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}
