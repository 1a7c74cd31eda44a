// Defines the output formats and the options that all commands share. Does not import the cluster
// package.
import { UsageError } from '../render/error.js';

export type CommonOptions = {
  readonly name?: string;
  readonly output?: string;
  readonly quiet?: boolean;
  readonly verbose?: boolean;
};

/** The formats of commands that list things. Other commands support only `resultFormats`. */
export const listForms = ['table', 'wide', 'name', 'json', 'yaml'] as const;
export const resultForms = ['table', 'json', 'yaml'] as const;
export type ListForm = (typeof listForms)[number];
export type ResultForm = (typeof resultForms)[number];

/** Parses `-o`. Throws a UsageError that lists the supported formats. */
export function outputForm(flags: CommonOptions): ResultForm;
export function outputForm<Form extends string>(flags: CommonOptions, forms: readonly Form[]): Form;
export function outputForm(
  { output = 'table' }: CommonOptions,
  forms: readonly string[] = resultForms,
): string {
  const known = forms.find((form) => form === output);
  if (known !== undefined) return known;
  throw new UsageError(`-o ${output}: expected one of: ${forms.join(', ')}`, { forms });
}
