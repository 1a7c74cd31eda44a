// Defines the output formats and the options that all commands share. Does not import the cluster
// package.
import { UsageError } from '../render/error.js';

export type CommonOptions = {
  readonly name?: string;
  readonly output?: string;
  readonly quiet?: boolean;
  readonly verbose?: boolean;
};

export const listFormats = ['table', 'wide', 'name', 'json', 'yaml'] as const;
export const resultFormats = ['table', 'json', 'yaml'] as const;
export type ListFormat = (typeof listFormats)[number];
export type ResultFormat = (typeof resultFormats)[number];

/** Parses `-o`. For an unknown format, throws a UsageError that lists the supported formats. */
export function readOutputFormat(flags: CommonOptions): ResultFormat;
export function readOutputFormat<Format extends string>(
  flags: CommonOptions,
  formats: readonly Format[],
): Format;
export function readOutputFormat(
  { output = 'table' }: CommonOptions,
  formats: readonly string[] = resultFormats,
): string {
  const format = formats.find((candidate) => candidate === output);
  if (format !== undefined) return format;
  throw new UsageError(`-o ${output}: expected one of: ${formats.join(', ')}`, { forms: formats });
}
