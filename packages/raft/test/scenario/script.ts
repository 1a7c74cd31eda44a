// Runs a scenario script, which consists of blocks of commands, each followed by its output. `#`
// starts a comment.
import { Args } from './args.js';
import { commands } from './commands.js';
import { Story } from './story.js';

const divider = '----';

/** Runs the script and returns it with the recorded output replaced by the actual output. */
export function tell(text: string): string {
  const story = new Story();
  const told: string[] = [];
  let answering = false;
  for (const line of text.trimEnd().split('\n')) {
    if (line === divider) answering = true;
    else if (line === '') {
      if (answering) told.push(divider, ...story.lines.splice(0));
      told.push('');
      answering = false;
    } else if (!answering) {
      told.push(line);
      if (!line.startsWith('#')) act(story, line);
    }
  }
  if (answering) told.push(divider, ...story.lines);
  return `${told.join('\n')}\n`;
}

function act(story: Story, line: string): void {
  const [name = '', ...words] = line.split(' ');
  const command = Object.entries(commands).find(([known]) => known === name)?.[1];
  if (command === undefined) throw new Error(`unknown command ${name}`);
  try {
    command(story, new Args(words));
  } catch (error) {
    throw new Error(`"${line}" failed`, { cause: error });
  }
}
