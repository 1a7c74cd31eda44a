// Reads the fields that Corral needs from the file that -ginkgo.json-report writes.
import { rmSync } from 'node:fs';
import { readOutput, rethrowIfTooLarge } from '../files.js';

type Location = {
  readonly FileName?: string;
  readonly LineNumber?: number;
  readonly FullStackTrace?: string;
};

type TimelineLocation = { readonly Time?: string };

type Call = { readonly Function: string; readonly Filename: string; readonly Line: number };

export type ProgressReport = {
  readonly CurrentNodeType?: string;
  readonly CurrentStepText?: string;
  readonly Goroutines?: readonly {
    readonly ID: number;
    readonly IsSpecGoroutine: boolean;
    readonly Stack: readonly Call[] | null;
  }[];
};

export type Failure = {
  readonly Message: string;
  readonly Location: Location;
  readonly TimelineLocation?: TimelineLocation;
  readonly ForwardedPanic?: string;
  readonly FailureNodeType?: string;
  readonly ProgressReport?: ProgressReport;
  readonly AdditionalFailure?: { readonly Failure: Failure };
};

/** The report of a spec, or of a suite node such as BeforeSuite. */
export type SpecReport = {
  readonly ContainerHierarchyTexts: readonly string[] | null;
  readonly ContainerHierarchyLocations: readonly Location[] | null;
  readonly LeafNodeType: string;
  readonly LeafNodeLocation: Location;
  readonly LeafNodeText: string;
  readonly State: string;
  readonly StartTime?: string;
  readonly NumAttempts: number;
  readonly CapturedGinkgoWriterOutput?: string;
  readonly MaxMustPassRepeatedly?: number;
  readonly Failure?: Failure;
  readonly SpecEvents?: readonly {
    readonly SpecEventType: string;
    readonly NodeType?: string;
    readonly TimelineLocation: TimelineLocation;
  }[];
};

export type Report = {
  readonly SuiteDescription: string;
  readonly SpecialSuiteFailureReasons?: readonly string[] | null;
  readonly SuiteConfig: { readonly FocusStrings: readonly string[] | null };
  readonly SpecReports: readonly SpecReport[];
};

/**
 * Reads a report and deletes its file, which can be large because it includes every progress report. Returns
 * undefined if the file is missing or incomplete.
 */
export function takeReport(file: string): Report | undefined {
  try {
    const [report] = JSON.parse(readOutput(file)) as Partial<Report>[];
    if (report?.SuiteConfig === undefined) return undefined;
    return { ...(report as Report), SpecReports: report.SpecReports ?? [] };
  } catch (error) {
    rethrowIfTooLarge(error);
    return undefined;
  } finally {
    rmSync(file, { force: true });
  }
}

export function parseTime(location: TimelineLocation | undefined): number | undefined {
  const time = Date.parse(location?.Time ?? '');
  // Go writes an unset time as a date in the year 1, which parses to a negative number.
  return time > 0 ? time : undefined;
}
