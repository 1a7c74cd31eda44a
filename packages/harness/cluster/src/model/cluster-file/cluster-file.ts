// The contents of a cluster file such as corral.yaml, and errors that point into it. Does no I/O.
import { ClusterError, escapeControls, shellQuote, uncheckedRemedy } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { fileKeys } from './keys.js';

/** `file` is the name to show in messages. */
export type FileSource = { readonly file: string; readonly text: string };

/** A value as the key's flag would take it, and where it starts in the file's text. */
export type FileValue = { readonly text: string; readonly offset: number };

export type FileValues = Readonly<Partial<Record<string, readonly FileValue[]>>>;

/** `path` and the paths in `values` are absolute. */
export type ClusterFile = FileSource & { readonly path: string; readonly values: FileValues };

export function listValues({ values }: ClusterFile, key: string): readonly string[] | undefined {
  return values[key]?.map(({ text }) => text);
}

export function fileError(
  { file, text }: FileSource,
  offset: number,
  reason: string,
  remedies: readonly Remedy[] = [],
): ClusterError {
  const lines = text.slice(0, offset).split('\n');
  const [line, column] = [lines.length, (lines.at(-1) ?? '').length + 1];
  return new ClusterError('E_CONFIG', `${file}:${line}:${column}  ${escapeControls(reason)}`, {
    details: { file, text, findings: [{ line, column }] },
    remedies: remedies.length === 0 ? ['correct the file'] : remedies,
  });
}

/**
 * The planner words its errors in terms of flags. If the rejected value comes from `file`, returns
 * an error that points there. Otherwise, removes what the file already says from suggested commands.
 */
export function attributeToFile(error: unknown, file: ClusterFile): unknown {
  if (!(error instanceof ClusterError)) return error;
  const { code, message, remedies } = error;
  for (const key of code === 'E_CONFIG' ? fileKeys : []) {
    const value = file.values[key]?.findLast(({ text }) =>
      [': ', ' '].some((separator) => message.startsWith(`--${key} ${text}${separator}`)),
    );
    if (value === undefined) continue;
    const advice = remedies.filter((remedy) => !remedy.startsWith('corral up '));
    return fileError(file, value.offset, message.slice('--'.length), advice);
  }
  return error.withRemedies(remedies.map((remedy) => withoutFileOptions(remedy, file)));
}

function withoutFileOptions(remedy: Remedy, file: ClusterFile): Remedy {
  if (!remedy.includes(' --config ')) return remedy;
  let command = `${remedy} `;
  if (file.values.store === undefined) command = command.replace(' --store corral ', ' ');
  for (const key of fileKeys) {
    const options = (listValues(file, key) ?? []).map((text) => ` --${key} ${shellQuote(text)} `);
    const shortened = options.reduce((rest, option) => rest.replace(option, ' '), command);
    // A flag replaces the file's whole list, so a list that differs must stay complete.
    const isSame = options.every((option) => command.includes(option));
    if (isSame && !shortened.includes(` --${key} `)) command = shortened;
  }
  return uncheckedRemedy(command.trimEnd());
}
