// The keys of a cluster file, which follow from the table of options.
import { optionList } from '../plan/options.js';

export const fileOptions = optionList.filter(({ key }) => key !== undefined);
export const fileKeys = fileOptions.map(({ flag }) => flag);
