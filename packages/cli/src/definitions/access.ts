// Defines `corral exec`, `shell`, `ssh` and `cp`. The implementations are in commands/.
import { Option } from 'commander';
import type { Command } from 'commander';
import type { ExecFlags, SshFlags } from '../commands/access.js';
import type { CommonOptions } from '../options/output-format.js';
import type { Context } from '../context/context.js';
import { addClusterOptions, collect, nodeHelp } from './options.js';
import { sshOption } from '../args/ssh-args.js';

const load = () => import('../commands/access.js');

const hostHelp = "on a process node, use this machine's files instead of the node's";

export function addAccessCommands(
  program: Command,
  context: Context,
  exit: (code: number) => void,
): void {
  addClusterOptions(
    program
      .command('exec')
      .description('run a command on a node: exec NODE [-n NAME] -- COMMAND')
      .argument('<node>', nodeHelp)
      .argument('<command...>', 'the command to run; all remaining arguments are passed to it')
      .option('--host', hostHelp)
      .addHelpText(
        'after',
        `
Exits with the exit code of the command.

On a container node, the command runs inside the container, as root.

On a process node, the command starts in the node's root directory. It sees the
node's /etc, /var, /tmp and so on instead of this machine's; your home and
working directories remain visible.

If this machine does not allow user namespaces, or the program exists only on
this machine, the command sees this machine's files and prints a warning. It is
then rejected if it names a path that the node replaces. Use a relative path
(var/lib/etcd2) for the node's file, or --host for this machine's.`,
      ),
  ).action(async (target: string, args: readonly string[], flags: ExecFlags) =>
    exit(await (await load()).runExec(target, args, flags, context)),
  );
  addClusterOptions(
    program
      .command('shell')
      .description('open a shell on a node')
      .argument('<node>', nodeHelp)
      .option('--host', hostHelp)
      .addHelpText(
        'after',
        `
The shell sees the same files as a command of corral exec. If those are this
machine's files, piped commands are checked like those of corral exec. Commands
that you type in a terminal are not checked.`,
      ),
  ).action(async (target: string, flags: ExecFlags) =>
    exit(await (await load()).runShell(target, flags, context)),
  );
  addClusterOptions(
    program
      .command('ssh')
      .description('log in to a node over SSH as user core, or run a command there')
      .argument('<node>', nodeHelp)
      .argument(
        '[command...]',
        'the command to run; as with ssh, the arguments are joined with spaces and passed to the shell on the node',
      )
      .usage('[options] [ssh options] <node> [ssh options] [command...]')
      .addOption(new Option(`${sshOption} <word>`).argParser(collect).hideHelp())
      .addHelpText(
        'after',
        `
Accepts the options of ssh(1), before or after the node name. The exception is
-n, which selects the cluster.

Examples:
  corral ssh n1 -L 8080:localhost:80      # forward local port 8080 to port 80 on n1
  corral ssh -N -D 1080 n1                # SOCKS proxy into the cluster, no shell
  corral ssh n1 -R 9000:localhost:9000    # forward port 9000 on n1 to this machine
  corral ssh -o ServerAliveInterval=5 n1 uptime

Works with container nodes only, because process nodes have no sshd. The
cluster's own key is offered in addition to yours. Host keys are stored in the
cluster's directory, not in ~/.ssh/known_hosts.`,
      ),
  ).action(async (target: string, args: readonly string[], flags: SshFlags) =>
    exit(await (await load()).runSsh(target, args, flags, context)),
  );
  addClusterOptions(
    program
      .command('cp')
      .description(
        'copy files and directories between nodes and this machine: cp n1:/etc/hostname .',
      )
      .argument('<source>', 'PATH, NODE:PATH, or - for a tar archive on stdin')
      .argument('<target>', 'PATH, NODE:PATH, or - for a tar archive on stdout')
      .addHelpText(
        'after',
        `
If the target is an existing directory, the source is copied into it. Otherwise
the target is the name of the copy. Use DIR/. as the source to copy only the
contents of a directory.

Permissions and symbolic links are preserved. Ownership is not: the copies
belong to the user on the target side.`,
      ),
  ).action(async (source: string, target: string, flags: CommonOptions) =>
    (await import('../commands/copy.js')).runCopy(source, target, flags, context),
  );
}
