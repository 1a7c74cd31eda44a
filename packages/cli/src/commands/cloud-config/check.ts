// Implements `corral cloud-config check`, which validates files and reports their problems as text,
// JSON, YAML or SARIF.
import {
  CloudinitError,
  buildCheckReport,
  checkUserData,
  isRelease,
  releases,
  buildSarifReport,
  formatFindingWithExcerpt,
  groupFindings,
} from '@corral/cloudinit';
import type { CheckResult, CheckedFile, Release } from '@corral/cloudinit';
import {
  ClusterError,
  TextEncodingError,
  TooLargeError,
  escapeControls,
  exitCodes,
} from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printOut, createColors } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { pluralize } from '../../render/table.js';
import { version } from '../../context/version.js';
import type { CommonOptions } from '../../options/output-format.js';
import { displayName, readUserFile } from './user-file.js';
import type { UserFile } from './user-file.js';

type CheckedUserFile = CheckedFile & UserFile;

export type CheckFlags = CommonOptions & { readonly strict?: boolean; readonly rules?: string };

const formats = ['table', 'json', 'yaml', 'sarif'] as const;

/** Returns exit code 0 if all files are valid, and the code of E_CLOUD_CONFIG otherwise. */
export async function runCheck(
  names: readonly string[],
  flags: CheckFlags,
  context: Context,
): Promise<number> {
  const { output = 'table', strict = false } = flags;
  const rules = parseRelease(flags.rules);
  const format = formats.find((candidate) => candidate === output);
  if (format === undefined)
    throw new UsageError(`-o ${output}: must be one of ${formats.join(', ')}`);
  if (names.filter((name) => name === '-').length > 1)
    throw new UsageError('stdin ("-") can be given only once');
  const files: CheckedUserFile[] = [];
  const isOnlyFile = names.length === 1;
  for (const name of names)
    files.push(await checkFile(name, { strict, rules, isOnlyFile }, context));
  const report = buildCheckReport(files);
  if (format === 'sarif') await printObject(context, 'json', buildSarifReport(files, version()));
  else if (format !== 'table') await printObject(context, format, report);
  else printOut(context, renderCheck(files, context));
  return report.valid ? 0 : exitCodes.E_CLOUD_CONFIG;
}

/** Parses `--rules`. For an unknown value, throws a UsageError that lists the coreos-cloudinit releases. */
function parseRelease(text = '1.9.3'): Release {
  if (isRelease(text)) return text;
  throw new UsageError(`--rules ${text}: must be ${releases.join(' or ')}`);
}

type FileCheckOptions = {
  readonly strict: boolean;
  readonly rules: Release;
  /** If true, a read error is thrown instead of being reported as a finding. */
  readonly isOnlyFile: boolean;
};

async function checkFile(
  name: string,
  { strict, rules, isOnlyFile }: FileCheckOptions,
  context: Context,
): Promise<CheckedUserFile> {
  try {
    const { file, text, notes } = await readUserFile(name, context);
    const check = checkUserData(text, { rules, notes });
    const hasNoWarnings = check.findings.every(({ severity }) => severity === 'info');
    return { file, text, check: strict ? { ...check, isValid: hasNoWarnings } : check };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const check =
      toDecodingResult(error.cause) ?? (isOnlyFile ? undefined : toErrorResult(error.message));
    if (check === undefined) throw error;
    return { file: displayName(name), text: '', check };
  }
}

/**
 * Turns an error about the file's size or encoding into a finding. Returns undefined for other
 * errors, such as a missing file.
 */
function toDecodingResult(cause: unknown): CheckResult | undefined {
  if (cause instanceof TooLargeError)
    return toErrorResult(cause.message, { line: 1, column: 1 }, 'limit');
  if (!(cause instanceof TextEncodingError) && !(cause instanceof CloudinitError)) return undefined;
  const { line = 1, column = 1 } = cause.details as {
    readonly line?: number;
    readonly column?: number;
  };
  return toErrorResult(cause.message.replace(/^line \d+, column \d+: /, ''), { line, column });
}

function toErrorResult(
  message: string,
  { line, column } = { line: 0, column: 0 },
  rule: 'syntax' | 'limit' = 'syntax',
): CheckResult {
  const position = { line, column, referenceLine: line };
  const finding = {
    rule,
    severity: 'error',
    ...position,
    message,
    hint: undefined,
  } as const;
  return { kind: 'error', isValid: false, findings: [finding] };
}

function renderCheck(files: readonly CheckedUserFile[], context: Context): string {
  const c = createColors(context, 'stdout');
  const severityColors = { error: c.red, warning: c.yellow, info: c.cyan };
  const findings = files.flatMap(({ file, text, check }) =>
    groupFindings(check.findings).map(({ finding, others }) => {
      const [headline = '', ...lines] = formatFindingWithExcerpt(finding, text, file, others)
        .split('\n')
        .map(escapeControls);
      // A file that could not be decoded has no source line to show.
      return [severityColors[finding.severity](headline), ...(text === '' ? [] : lines), ''].join(
        '\n',
      );
    }),
  );
  return [...findings, formatSummary(files)].join('\n') + '\n';
}

function formatSummary(files: readonly CheckedUserFile[]): string {
  const findings = files.flatMap(({ check }) => check.findings);
  const count = (severity: string): number =>
    findings.filter((finding) => finding.severity === severity).length;
  const [errors, warnings] = [count('error'), count('warning')];
  const counts = [
    ...(errors === 0 ? [] : [pluralize(errors, 'error')]),
    ...(warnings === 0 ? [] : [pluralize(warnings, 'warning')]),
  ].join(', ');
  const countSuffix = counts === '' ? '' : ` (${counts})`;
  const invalidFiles = files.filter(({ check }) => !check.isValid);
  const [firstFile, secondFile] = files;
  if (firstFile !== undefined && secondFile === undefined) {
    return `${firstFile.file} is ${invalidFiles.length === 0 ? '' : 'not '}valid${countSuffix}`;
  }
  if (invalidFiles.length === 0) return `all ${files.length} files are valid${countSuffix}`;
  const names = invalidFiles.map(({ file }) => file).join(', ');
  return `${invalidFiles.length} of ${files.length} files ${invalidFiles.length === 1 ? 'is' : 'are'} not valid: ${names}${countSuffix}`;
}
