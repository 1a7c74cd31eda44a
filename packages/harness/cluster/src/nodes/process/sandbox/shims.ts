// The programs that a node's scripts expect at their CoreOS paths. There are three kinds: wrappers
// for Corral's own programs, small shims that affect only the node, and shims that fail with a
// message because the real program needs a real machine.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '@corral/kit';
import { writeProgram } from '../../../model/installation/code-files.js';
import { sourceMapsOption } from '../../../model/installation/code-files.js';
import type { ProgramPaths } from '../../../model/installation/installation.js';
import { machineDirName } from '../../machine/host-machine.js';
import { clockPrograms, machineScripts } from '../../machine/machine-files.js';
import { runtimeDir } from './mount-points.js';
import { rejectShellFunction } from './shim-rejections.js';

/** Programs that process nodes cannot run, keyed by the reason that their error message gives. */
const unsupportedPrograms: Readonly<Record<string, readonly string[]>> = {
  'no systemd': [
    'loginctl',
    'localectl',
    'machinectl',
    'networkctl',
    'busctl',
    'systemd-run',
    'systemd-nspawn',
    'init',
    'telinit',
  ],
  'no kernel of their own': ['kexec'],
  'no container engine': [
    'docker',
    'dockerd',
    'rkt',
    'podman',
    'ctr',
    'containerd',
    'runc',
    'crictl',
    'nerdctl',
  ],
};

const hostnameShim = `#!/bin/sh
# Prints the node's host name. A new name is sent to PID 1, which is allowed to set it.
case $1 in
  '') cat /proc/sys/kernel/hostname ;;
  -s | --short) sed 's/[.].*//' /proc/sys/kernel/hostname ;;
  -f | --fqdn | --long | -A | --all-fqdns) cat /proc/sys/kernel/hostname ;;
  -d | --domain) sed -n 's/^[^.]*[.]//p' /proc/sys/kernel/hostname ;;
  -i | --ip-address | -I | --all-ip-addresses) cat ${runtimeDir}/address ;;
  -F | --file) exec "$0" "$(sed '/^#/d;/^$/d;q' "$2")" ;;
  -*) echo "hostname: $1 is not supported on process nodes" >&2; exit 1 ;;
  *)
    if ! { echo "$1" 1<>${runtimeDir}/hostname; } 2>/dev/null; then
      echo 'hostname: only root may change it' >&2
      exit 1
    fi
    tries=0
    until [ "$(cat /proc/sys/kernel/hostname)" = "$1" ]; do
      tries=$((tries + 1))
      if [ $tries -gt 200 ]; then echo "hostname: '$1' cannot be set" >&2; exit 1; fi
      sleep 0.01
    done ;;
esac
`;

const hostnamectlShim = `#!/bin/sh
${rejectShellFunction}
case $1 in
  set-hostname | hostname)
    if [ -n "$2" ]; then hostname "$2" && echo "$2" >/etc/hostname; else hostname; fi ;;
  '' | status) echo "   Static hostname: $(cat /etc/hostname)" ;;
  *) refuse "hostnamectl: $1 needs systemd; use --runtime docker" ;;
esac
`;

const timedatectlShim = `#!/bin/sh
${rejectShellFunction}
zones=/usr/share/zoneinfo
case $1 in
  set-timezone)
    if [ ! -f "$zones/$2" ]; then echo "timedatectl: unknown time zone '$2'" >&2; exit 1; fi
    ln -sfn "..$zones/$2" /etc/localtime ;;
  list-timezones) cd "$zones" && find [A-Z]* -type f | sort ;;
  '' | status | show) date '+      Local time: %a %F %T %Z' ;;
  *)
    refuse "timedatectl: process nodes use the host's clock ($1); use --runtime docker" ;;
esac
`;

/**
 * A systemd-notify(1) shim with which a unit's scripts report their status. The host's version may
 * be missing, or may expect a running systemd.
 */
const systemdNotifyShim = `#!/usr/bin/perl
use Socket;
my @notes;
while (defined($_ = shift @ARGV)) {
  if (/^--ready$/) { push @notes, 'READY=1' }
  elsif (/^--reloading$/) { push @notes, 'RELOADING=1' }
  elsif (/^--stopping$/) { push @notes, 'STOPPING=1' }
  elsif (/^--status(?:=(.*))?$/s) { push @notes, 'STATUS=' . ($1 // shift(@ARGV) // '') }
  elsif (/^--pid(?:=(.*))?$/s) {
    my $pid = defined $1 && $1 ne 'auto' && $1 ne 'parent' ? $1 : getppid();
    push @notes, "MAINPID=$pid";
  }
  elsif (/^--booted$/) { exit 1 }
  elsif (/^--(no-block|uid=.*)$/s) { }
  elsif (/^\\w+=/) { push @notes, $_ }
  else { die "systemd-notify: $_ is not supported on process nodes\\n" }
}
die "systemd-notify: no status to send\\n" unless @notes;
my $path = $ENV{NOTIFY_SOCKET};
die "systemd-notify: no NOTIFY_SOCKET: the unit has neither Type=notify nor NotifyAccess=\\n" unless $path;
socket(my $socket, PF_UNIX, SOCK_DGRAM, 0) or die "systemd-notify: $!\\n";
send($socket, join("\\n", @notes), 0, pack_sockaddr_un($path)) or die "systemd-notify: $path: $!\\n";
`;

/**
 * Provides the `node` command, which container nodes also have. The host's binary may be in a
 * user's home directory, which units cannot see.
 */
const nodeShim = `#!/bin/sh\nexec ${runtimeDir}/node "$@"\n`;

function unsupportedShim(name: string, reason: string): string {
  const text = `${name}: process nodes have ${reason}; use --runtime docker`;
  return `#!/bin/sh\n${rejectShellFunction}\nrefuse '${text}'\n`;
}

/**
 * Returns a wrapper script that runs one of Corral's programs. Like a unit, it prefers development code to
 * the installed code.
 */
function builtinWrapper(name: string, file: string): string {
  // The wrapper preloads the script for clock faults only if it exists. It is missing if the node runs a real
  // etcd.
  const script = `${runtimeDir}/${machineDirName}/${machineScripts.clock}`;
  const withClockFaults = `[ ! -e ${script} ] || exec ${runtimeDir}/node --require ${script} $corral_options "$code" "$@"\n`;
  return `#!/bin/sh
code=${runtimeDir}/dev/${name}.mjs corral_options=${sourceMapsOption}
[ -e "$code" ] || corral_options= code='${file.replaceAll("'", `'\\''`)}'
${clockPrograms.includes(name) ? withClockFaults : ''}exec ${runtimeDir}/node $corral_options "$code" "$@"
`;
}

/** Returns the sandbox's scripts by name. `builtins` holds the paths of Corral's programs inside the sandbox. */
export function sandboxPrograms(builtins: ProgramPaths): Readonly<Record<string, string>> {
  const programs: Record<string, string> = {
    hostname: hostnameShim,
    hostnamectl: hostnamectlShim,
    timedatectl: timedatectlShim,
    node: nodeShim,
    'systemd-notify': systemdNotifyShim,
    ...powerPrograms('/usr/bin/systemctl'),
  };
  for (const [reason, names] of Object.entries(unsupportedPrograms)) {
    for (const name of names) programs[name] = unsupportedShim(name, reason);
  }
  // Add these last, so that a program that Corral provides replaces its "unsupported" shim.
  for (const [name, file] of Object.entries(builtins)) programs[name] = builtinWrapper(name, file);
  return programs;
}

/** Writes the file only if its text has changed, so that concurrent readers are not disturbed needlessly. */
export function writeIfChanged(
  path: string,
  text: string,
  write: (path: string, text: string) => void = writeFileSync,
): void {
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) write(path, text);
}

export function writePrograms(dir: string, programs: Readonly<Record<string, string>>): void {
  mkdirSync(dir, { recursive: true });
  for (const [name, text] of Object.entries(programs)) {
    writeIfChanged(join(dir, name), text, writeProgram);
  }
}

/**
 * Returns the scripts for `reboot`, `poweroff`, `halt` and `shutdown`. Each script calls the node's systemctl
 * at the path `systemctl`. See halt(8) and shutdown(8).
 */
export function powerPrograms(systemctl: string): Readonly<Record<string, string>> {
  const file = shellQuote(systemctl);
  return {
    reboot: powerShim(`${file} reboot`),
    poweroff: powerShim(`${file} poweroff`),
    halt: powerShim(`${file} poweroff`),
    shutdown: shutdownShim(file),
  };
}

/**
 * Returns a shim for `reboot`, `poweroff` or `halt` that runs `command`. Options such as --force and
 * --no-sync are accepted and ignored, because they only matter on a real machine.
 */
function powerShim(command: string): string {
  return `#!/bin/sh
for word; do
  case $word in
    -f | -ff | --force | -n | --no-sync | -d | --no-wtmp | --no-wall) ;;
    *) echo "$0: $word is not supported on process nodes" >&2; exit 1 ;;
  esac
done
exec ${command}
`;
}

/**
 * Returns the shim for `shutdown`. It ignores the arguments after the time, which are the message for
 * logged-in users.
 */
function shutdownShim(systemctl: string): string {
  return `#!/bin/sh
verb=poweroff
while [ $# -gt 0 ]; do
  case $1 in
    -r | --reboot) verb=reboot ;;
    -h | -P | -H | --halt | --poweroff | --no-wall) ;;
    now | +0) break ;;
    *) echo "$0: $1 is not supported on process nodes; try: shutdown -r now" >&2; exit 1 ;;
  esac
  shift
done
exec ${systemctl} $verb
`;
}
