import { useRef, useState } from 'preact/hooks';
import { explainFailure } from '../rooms/failures';

interface Request {
  readonly busy: boolean;
  /** why the last one failed, or '' */
  readonly problem: string;
  /** Does nothing while another is under way. */
  run(work: () => Promise<unknown>): void;
}

/** The state of a form or a button that asks the node. */
export function useRequest(explain = explainFailure): Request {
  const running = useRef(false);
  const [state, setState] = useState({ busy: false, problem: '' });
  const run = async (work: () => Promise<unknown>): Promise<void> => {
    if (running.current) return;
    running.current = true;
    setState({ busy: true, problem: '' });
    const problem = await work().then(() => '', explain);
    running.current = false;
    setState({ busy: false, problem });
  };
  return { ...state, run: (work) => void run(work) };
}
