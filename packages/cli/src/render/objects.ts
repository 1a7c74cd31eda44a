// Prints machine-readable results: one line of JSON, or YAML.
import { escapeControls } from '@corral/kit';
import type { Context } from '../context/context.js';

export async function printObject(
  { streams }: Pick<Context, 'streams'>,
  format: 'json' | 'yaml',
  value: unknown,
): Promise<void> {
  if (format === 'json') {
    // `JSON.stringify` does not escape all the control characters that a terminal acts on.
    streams.stdout(`${escapeControls(JSON.stringify(value))}\n`);
    return;
  }
  const { stringify } = await import('yaml');
  streams.stdout(stringify(value));
}
