// Parses a service unit's options into the typed form that the supervisor runs. Unsupported options
// are reported with their line. (systemd.service(5), systemd.kill(5), systemd.exec(5))
import { UnitError, parseBoolean } from '../files/unit-file.js';
import type { Assignment, OnIgnored, Unit } from '../files/unit-file.js';
import { parseExecLine, splitQuotedWords } from './command-line.js';
import type { ExecLine } from './command-line.js';
import { readExitStatuses } from './exit-statuses.js';
import { ignoredOptionWarnings } from './known-options.js';
import { OptionValues } from './option-values.js';
import { readDirectories } from './service-directories.js';
import type { ServiceDirectory } from './service-directories.js';
import { readSetupScript } from './service-limits.js';
import { readStdio } from './service-stdio.js';
import type { ServiceStdio } from './service-stdio.js';

type ServiceType = 'simple' | 'oneshot' | 'notify' | 'forking';
const serviceTypes = [
  'simple',
  'exec',
  'idle',
  'oneshot',
  'notify',
  'notify-reload',
  'forking',
  'dbus',
];
const notifyAccessValues = ['none', 'main', 'exec', 'all'] as const;
const restartPolicies = [
  'no',
  'always',
  'on-success',
  'on-failure',
  'on-abnormal',
  'on-abort',
  'on-watchdog',
] as const;
type RestartPolicy = (typeof restartPolicies)[number];
const killModes = ['control-group', 'mixed', 'process', 'none'] as const;
type KillMode = (typeof killModes)[number];

export type Service = {
  readonly type: ServiceType;
  readonly execCondition: readonly ExecLine[];
  readonly execStartPre: readonly ExecLine[];
  readonly execStart: readonly ExecLine[];
  readonly execStartPost: readonly ExecLine[];
  readonly execReload: readonly ExecLine[];
  readonly execStop: readonly ExecLine[];
  readonly execStopPost: readonly ExecLine[];
  readonly restart: RestartPolicy;
  readonly restartMs: number;
  /** Exit codes and signal names, such as "3" or "SIGKILL". */
  readonly successExitStatus: ReadonlySet<string>;
  readonly restartPreventExitStatus: ReadonlySet<string>;
  readonly restartForceExitStatus: ReadonlySet<string>;
  readonly remainAfterExit: boolean;
  readonly timeoutStartMs: number;
  readonly timeoutStopMs: number;
  readonly runtimeMsMax: number;
  readonly killMode: KillMode;
  readonly killSignal: NodeJS.Signals;
  /** The signal that kills processes that remain after the stop timeout. Defaults to SIGKILL. */
  readonly finalKillSignal: NodeJS.Signals;
  readonly sendSigkill: boolean;
  readonly sendSighup: boolean;
  /** The file in which a forking service stores the ID of its main process. */
  readonly pidFile: string | undefined;
  readonly guessMainPid: boolean;
  /** Whether the service's programs get a socket on which to report their status. */
  readonly hasNotifySocket: boolean;
  /** The interval within which the service must send a keep-alive. 0 disables the watchdog. */
  readonly watchdogMs: number;
  readonly watchdogSignal: NodeJS.Signals;
  readonly environment: readonly string[];
  readonly environmentFiles: readonly string[];
  readonly unsetEnvironment: readonly string[];
  readonly workingDirectory: string | undefined;
  readonly umask: number | undefined;
  readonly stdio: ServiceStdio;
  /** The directories requested by RuntimeDirectory=, StateDirectory= and similar options. */
  readonly folders: readonly ServiceDirectory[];
  /** Shell commands that apply the service's resource limits and priorities before its program is executed. */
  readonly setup: string | undefined;
  readonly user: string | undefined;
  readonly group: string | undefined;
  /** Whether User= and Group= apply only to ExecStart=. */
  readonly permissionsStartOnly: boolean;
  readonly startLimitBurst: number;
  readonly startLimitMs: number;
};

/**
 * Parses a service unit. Settings that systemd would ignore are reported to `onIgnored` with their
 * file and line. Throws UnitError if the unit cannot run as configured.
 */
export function readService(unit: Unit, onIgnored: OnIgnored = () => undefined): Service {
  const warnings = ignoredOptionWarnings(unit);
  for (const warning of warnings) onIgnored(warning);
  const values = new OptionValues(unit, onIgnored);
  const type = readType(unit, values);
  const commands = readCommands(unit);
  const { execStart, execStop } = commands;
  if (execStart.length === 0 && !(type === 'oneshot' && execStop.length > 0)) {
    const message = `${unit.name} has no ExecStart=: there is nothing to start`;
    throw new UnitError('E_UNIT_FILE', [message, ...warnings.slice(0, 1)].join('. '));
  }
  if (execStart.length > 1 && type !== 'oneshot') {
    const message = `${unit.name} has several ExecStart= lines, which only Type=oneshot may have`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const restart = values.oneOf('Restart', restartPolicies, 'no');
  if (type === 'oneshot' && (restart === 'always' || restart === 'on-success')) {
    const message = `${unit.name}: Restart=${restart} is not allowed for Type=oneshot`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  return {
    type,
    ...commands,
    restart,
    restartMs: values.timeSpan([['Service', 'RestartSec']], 100),
    successExitStatus: readExitStatuses(values, 'SuccessExitStatus'),
    restartPreventExitStatus: readExitStatuses(values, 'RestartPreventExitStatus'),
    restartForceExitStatus: readExitStatuses(values, 'RestartForceExitStatus'),
    remainAfterExit: values.boolean('RemainAfterExit', false),
    timeoutStartMs: values.timeout('TimeoutStartSec', type === 'oneshot' ? Infinity : 90_000),
    timeoutStopMs: values.timeout('TimeoutStopSec', 90_000),
    runtimeMsMax: values.timeSpan([['Service', 'RuntimeMaxSec']], Infinity),
    killMode: values.oneOf('KillMode', killModes, 'control-group'),
    killSignal: values.signal('KillSignal', 'SIGTERM'),
    finalKillSignal: values.signal('FinalKillSignal', 'SIGKILL'),
    sendSigkill: values.boolean('SendSIGKILL', true),
    sendSighup: values.boolean('SendSIGHUP', false),
    pidFile: readPidFile(unit),
    guessMainPid: values.boolean('GuessMainPID', true),
    ...readNotifyOptions(type, values),
    environment: values.list('Environment', splitQuotedWords),
    environmentFiles: unit.list('Service', 'EnvironmentFile').map(({ value }) => value),
    unsetEnvironment: unit.names('Service', 'UnsetEnvironment'),
    workingDirectory: unit.get('Service', 'WorkingDirectory'),
    umask: values.mode('UMask'),
    stdio: readStdio(values),
    folders: readDirectories(unit, values),
    setup: readSetupScript(values),
    user: unit.get('Service', 'User'),
    group: unit.get('Service', 'Group'),
    permissionsStartOnly:
      parseBoolean(unit.get('Service', 'PermissionsStartOnly') ?? 'no') === true,
    ...readStartLimit(values),
  };
}

type Commands = Pick<
  Service,
  | 'execCondition'
  | 'execStart'
  | 'execStartPre'
  | 'execStartPost'
  | 'execReload'
  | 'execStop'
  | 'execStopPost'
>;

function readCommands(unit: Unit): Commands {
  const exec = (key: string): ExecLine[] => unit.list('Service', key).flatMap(readCommand);
  return {
    execCondition: exec('ExecCondition'),
    execStart: exec('ExecStart'),
    execStartPre: exec('ExecStartPre'),
    execStartPost: exec('ExecStartPost'),
    execReload: exec('ExecReload'),
    execStop: exec('ExecStop'),
    execStopPost: exec('ExecStopPost'),
  };
}

function readCommand({ key, value, file, line }: Assignment): readonly ExecLine[] {
  const location = `${file}:${line}`;
  try {
    splitQuotedWords(value);
  } catch (cause) {
    const hint = 'to continue a value on the next line, end the line with \\';
    const message = `${location}: a quote in ${key}= is never closed (${hint}): ${value}`;
    throw new UnitError('E_UNIT_FILE', message, { cause });
  }
  return parseExecLine(value, location);
}

function readStartLimit(values: OptionValues): Pick<Service, 'startLimitBurst' | 'startLimitMs'> {
  return {
    startLimitBurst: values.count(
      [
        ['Unit', 'StartLimitBurst'],
        ['Service', 'StartLimitBurst'],
      ],
      5,
    ),
    startLimitMs: values.timeSpan(
      [
        ['Unit', 'StartLimitIntervalSec'],
        ['Unit', 'StartLimitInterval'],
        ['Service', 'StartLimitInterval'],
      ],
      10_000,
    ),
  };
}

function readType(unit: Unit, values: OptionValues): ServiceType {
  const hasBusName = unit.get('Service', 'BusName') !== undefined;
  const type = values.oneOf('Type', serviceTypes, hasBusName ? 'dbus' : 'simple');
  if (type === 'oneshot' || type === 'notify' || type === 'forking') return type;
  // Treat `exec` and `idle` as `simple`. `exec` only adds that a failed exec fails the start, which
  // always happens here. `idle` only waits for console output, and a node has none.
  if (type === 'simple' || type === 'exec' || type === 'idle') return 'simple';
  const { key, file, line } = unit.list('Service', 'Type').at(-1) ??
    unit.list('Service', 'BusName').at(-1) ?? { key: 'Type', file: unit.name, line: 0 };
  const message = `${file}:${line}: [Service] ${key}=${unit.get('Service', key) ?? ''}`;
  const reason = 'is not supported by the embedded supervisor';
  throw new UnitError('E_UNIT_UNSUPPORTED', `${message} ${reason}`);
}

/** Reads PIDFile=. A relative path is resolved against /run. */
function readPidFile(unit: Unit): string | undefined {
  const path = unit.get('Service', 'PIDFile');
  return path === undefined || path.startsWith('/') ? path : `/run/${path}`;
}

function readNotifyOptions(
  type: ServiceType,
  values: OptionValues,
): Pick<Service, 'hasNotifySocket' | 'watchdogMs' | 'watchdogSignal'> {
  const watchdogMs = values.timeSpan([['Service', 'WatchdogSec']], 0);
  const needsNotify = type === 'notify' || watchdogMs > 0;
  const access = values.oneOf('NotifyAccess', notifyAccessValues, needsNotify ? 'main' : 'none');
  return {
    hasNotifySocket: needsNotify || access !== 'none',
    watchdogMs: watchdogMs === Infinity ? 0 : watchdogMs,
    watchdogSignal: values.signal('WatchdogSignal', 'SIGABRT'),
  };
}

export function allExecLines(service: Service): readonly ExecLine[] {
  const { execCondition, execStartPre, execStart, execStartPost } = service;
  const { execReload, execStop, execStopPost } = service;
  const startCommands = [execCondition, execStartPre, execStart, execStartPost];
  return [...startCommands, execReload, execStop, execStopPost].flat();
}
