// The contents of a cluster file such as corral.yaml, and errors that point into it. Does no I/O.
import { ClusterError, escapeControls } from '@corral/kit';
import type { Remedy } from '@corral/kit';

/** The text of a cluster file. `file` is the name to show in messages. */
export type FileSource = { readonly file: string; readonly text: string };

/**
 * One value in a cluster file. `text` is the value as it would be written on the command line, and `offset` is
 * where the value starts in the file's text.
 */
export type FileValue = { readonly text: string; readonly offset: number };

export type FileValues = Readonly<Partial<Record<string, readonly FileValue[]>>>;

/** A parsed cluster file. `path` and the paths in `values` are absolute. */
export type ClusterFile = FileSource & {
  readonly path: string;
  readonly values: FileValues;
  /**
   * True if Corral found the file by itself. The user may not have read such a file, so it must not refer to
   * anything outside its directory.
   */
  readonly isConfined?: boolean;
};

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
 * Converts `error` to an error that points at `offset` in the cluster file. Drops suggested `corral up`
 * commands, because their flags would only override the file and not correct it.
 */
export function locateError(source: FileSource, offset: number, error: ClusterError): ClusterError {
  const { option, message } = error;
  const { remedies } = error.mapSuggestions(({ kind, text }) =>
    kind === 'boot' ? undefined : text,
  );
  return fileError(
    source,
    offset,
    option ? `${option.flag} ${option.value}: ${option.reason}` : message,
    remedies,
  );
}
