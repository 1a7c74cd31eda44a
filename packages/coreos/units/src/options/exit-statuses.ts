// The names of exit codes and signals, as used in options such as SuccessExitStatus= and in journal
// lines. (systemd.exec(5), PROCESS EXIT CODES; sysexits.h)
import { constants } from 'node:os';
import type { OptionValues } from './option-values.js';

/** Keyed by exit code. */
export const exitStatusNames: Readonly<Record<number, string>> = {
  0: 'SUCCESS',
  1: 'FAILURE',
  2: 'INVALIDARGUMENT',
  3: 'NOTIMPLEMENTED',
  4: 'NOPERMISSION',
  5: 'NOTINSTALLED',
  6: 'NOTCONFIGURED',
  7: 'NOTRUNNING',
  64: 'USAGE',
  65: 'DATAERR',
  66: 'NOINPUT',
  67: 'NOUSER',
  68: 'NOHOST',
  69: 'UNAVAILABLE',
  70: 'SOFTWARE',
  71: 'OSERR',
  72: 'OSFILE',
  73: 'CANTCREAT',
  74: 'IOERR',
  75: 'TEMPFAIL',
  76: 'PROTOCOL',
  77: 'NOPERM',
  78: 'CONFIG',
  200: 'CHDIR',
  201: 'NICE',
  202: 'FDS',
  203: 'EXEC',
  204: 'MEMORY',
  205: 'LIMITS',
  206: 'OOM_ADJUST',
  207: 'SIGNAL_MASK',
  208: 'STDIN',
  209: 'STDOUT',
  210: 'CHROOT',
  211: 'IOPRIO',
  212: 'TIMERSLACK',
  213: 'SECUREBITS',
  214: 'SETSCHEDULER',
  215: 'CPUAFFINITY',
  216: 'GROUP',
  217: 'USER',
  218: 'CAPABILITIES',
  219: 'CGROUP',
  220: 'SETSID',
  221: 'CONFIRM',
  222: 'STDERR',
  224: 'PAM',
  225: 'NETWORK',
  226: 'NAMESPACE',
  227: 'NO_NEW_PRIVILEGES',
  228: 'SECCOMP',
  229: 'SELINUX_CONTEXT',
  230: 'PERSONALITY',
  231: 'APPARMOR',
  232: 'ADDRESS_FAMILIES',
  233: 'RUNTIME_DIRECTORY',
  235: 'CHOWN',
  236: 'SMACK_PROCESS_LABEL',
  237: 'KEYRING',
  238: 'STATE_DIRECTORY',
  239: 'CACHE_DIRECTORY',
  240: 'LOGS_DIRECTORY',
  241: 'CONFIGURATION_DIRECTORY',
  242: 'NUMA_POLICY',
  243: 'CREDENTIALS',
  244: 'BPF',
  255: 'EXCEPTION',
};

/** Parses an option such as SuccessExitStatus= into a set of exit codes ("3") and signal names ("SIGKILL"). */
export function readExitStatuses(values: OptionValues, key: string): ReadonlySet<string> {
  const words = values.list(key, () => undefined).flatMap((value) => value.split(/\s+/));
  return new Set(
    words.flatMap((word) => {
      const status = parseStatus(word);
      if (status !== undefined) return [status];
      values.warn(key, `has "${word}", which is ignored: it is not an exit code or a signal`);
      return [];
    }),
  );
}

function parseStatus(word: string): string | undefined {
  if (/^\d{1,3}$/.test(word)) return Number(word) < 256 ? String(Number(word)) : undefined;
  const code = Object.entries(exitStatusNames).find(([, name]) => name === word)?.[0];
  if (code !== undefined) return code;
  const signal = word.startsWith('SIG') ? word : `SIG${word}`;
  return signal in constants.signals ? signal : undefined;
}
