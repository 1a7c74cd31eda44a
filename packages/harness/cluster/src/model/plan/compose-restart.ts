// How a node applies Docker's restart policy to its container. systemd restarts the container in place of Docker, so
// that the status and a check see each exit. Does no I/O.

const runtimeDirName = 'corral-restart';
/** Has the last delay in ms, and the uptime in 1/100 s at which that delay ended. */
const delayFile = `/run/${runtimeDirName}/delay`;

/**
 * Sleeps before a restart as Docker does: for 100 ms, then twice as long each time up to a minute, and for 100 ms again
 * after a run of 10 s (moby, restartmanager.go). systemd's own backoff never starts over. The cloud-config installs this
 * script, because it must also run on the node images of older releases.
 */
export const restartDelayScript = {
  path: '/etc/corral/restart-delay',
  content: `read -r uptime _ </proc/uptime
now=\${uptime%.*}\${uptime#*.} ms=0
if [ -s ${delayFile} ]; then
  read -r ms started <${delayFile}
  ms=$((ms == 0 || now - started >= 1000 ? 100 : ms > 30000 ? 60000 : ms * 2))
fi
echo "$ms $((now + ms / 10))" >${delayFile}
exec sleep "\${ms}e-3"
`,
};

/** The lines of the container's unit that delay its restarts. The directory lasts until the unit stays down. */
export const restartDelaySettings = [
  'RestartSec=0',
  `RuntimeDirectory=${runtimeDirName}`,
  'RuntimeDirectoryPreserve=restart',
  `ExecStartPre=-/bin/sh ${restartDelayScript.path}`,
];

/** Restarts the container of the unit `$0` at once, if it is waiting for its delay to pass. */
export const endRestartDelayScript =
  '[ "$(systemctl show --property=SubState --value -- "$0")" != start-pre ] || systemctl kill --kill-who=control -- "$0"';

/** Gives the container of the unit `$0` all its attempts and the shortest delay again, as a reboot does. */
export const forgetRestartsScript = `rm -f ${delayFile}; systemctl reset-failed -- "$0"; ${endRestartDelayScript}`;

/** Returns the policy's settings in the cloud-config of a container's node. That is where every release has stored it. */
export function readRestartPolicy(cloudConfig: string): string {
  return cloudConfig.match(/(?<=\\n)(Restart|StartLimitBurst)=[\w-]+/g)?.join(' ') ?? '';
}

/** Docker starts such a container after a crash of its host. For `on-failure`, that crash counts as exit code 255. */
export function hasRestartPolicy(cloudConfig: string): boolean {
  return /Restart=(always|on-failure)/.test(readRestartPolicy(cloudConfig));
}
