// Defines `corral completion`. The implementation is in commands/completion/.
import { Argument } from 'commander';
import type { Command } from 'commander';
import type { Shell } from '../commands/completion/scripts.js';
import type { Context } from '../context/context.js';

const setup = `
To enable completion, put corral on your PATH, and add one line to a file:
  ~/.bashrc                    eval "$(corral completion bash)"
  ~/.zshrc                     eval "$(corral completion zsh)"
  ~/.config/fish/config.fish   corral completion fish | source`;

export function addCompletionCommand(program: Command, context: Context): void {
  program
    .command('completion')
    .description('print the completion script for bash, zsh or fish')
    .addArgument(new Argument('<shell>', 'your shell').choices(['bash', 'zsh', 'fish']))
    .addHelpText('after', setup)
    .action(async (shell: Shell) =>
      context.streams.stdout((await import('../commands/completion/scripts.js')).scripts[shell]),
    );
}
