/** Jitsi's polls, with our additions: a single answer, closing and removing. */
import { jsonMessage, label, list, record, string, type Json } from './json';

export const MAX_POLLS = 50;
export const MIN_ANSWERS = 2;
export const MAX_ANSWERS = 20;
/** In characters. */
export const MAX_QUESTION_LENGTH = 300;
export const MAX_ANSWER_LENGTH = 100;
/** In bytes of JSON. */
export const MAX_POLL_SIZE = 4_096;

export interface PollDraft {
  readonly question: string;
  readonly answers: readonly string[];
  readonly single: boolean;
}

export interface Vote {
  readonly name: string;
  /** for each answer, whether it is chosen */
  readonly choices: readonly boolean[];
}

export interface Poll extends PollDraft {
  readonly id: string;
  /** person id */
  readonly author: string;
  readonly authorName: string;
  readonly closed: boolean;
  /** by person id */
  readonly votes: ReadonlyMap<string, Vote>;
}

export type PollNotice =
  | { command: 'new-poll'; poll: Poll }
  | { command: 'old-polls'; polls: readonly Poll[] }
  | { command: 'answer-poll'; id: string; voter: string; vote: Vote }
  | { command: 'close-poll' | 'remove-poll'; id: string }
  | { command: 'poll-list'; ids: readonly string[] };

export function readPollNotice(notice: Json): PollNotice | undefined {
  const { command } = notice;
  const id = string(notice['pollId']);
  switch (command) {
    case 'new-poll': {
      const poll = readPoll(notice);
      return poll && { command, poll };
    }
    case 'old-polls':
      return { command, polls: list(notice['polls']).flatMap((poll) => readPoll(record(poll)) ?? []) };
    case 'answer-poll': {
      const voter = string(notice['senderId']);
      const choices = list(notice['answers']).slice(0, MAX_ANSWERS).map((chosen) => chosen === true);
      return voter === '' ? undefined : { command, id, voter, vote: { name: label(notice['senderName']), choices } };
    }
    case 'close-poll':
    case 'remove-poll':
      return { command, id };
    case 'poll-list':
      return { command, ids: list(notice['pollIds']).map((known) => string(known)) };
  }
  return undefined;
}

function readPoll(poll: Json): Poll | undefined {
  const id = string(poll['pollId']);
  const answers = list(poll['answers']).slice(0, MAX_ANSWERS).map(record);
  if (id === '' || answers.length === 0) return undefined;
  const votes = new Map<string, { name: string; choices: boolean[] }>();
  answers.forEach((answer, index) => {
    for (const voter of list(answer['voters']).map(record)) {
      const person = string(voter['id']);
      if (person === '') continue;
      const vote = votes.get(person) ?? { name: label(voter['name']), choices: answers.map(() => false) };
      vote.choices[index] = true;
      votes.set(person, vote);
    }
  });
  return {
    id,
    author: string(poll['senderId']),
    authorName: label(poll['senderName']),
    question: string(poll['question'], MAX_QUESTION_LENGTH),
    answers: answers.map((answer) => string(answer['name'], MAX_ANSWER_LENGTH)),
    single: poll['singleAnswer'] === true,
    closed: poll['closed'] === true,
    votes,
  };
}

export function newPollRequest(pollId: string, { question, answers, single }: PollDraft): Element {
  return jsonMessage({ type: 'polls', command: 'new-poll', pollId, question, answers: answers.map((name) => ({ name })), singleAnswer: single });
}

/** @param sentAt in ms since 1970; the node orders a person's votes by it */
export function voteRequest(pollId: string, answers: readonly boolean[], sentAt: number): Element {
  return jsonMessage({ type: 'polls', command: 'answer-poll', pollId, answers, sentAt });
}

export function pollRequest(command: 'close-poll' | 'remove-poll', pollId: string): Element {
  return jsonMessage({ type: 'polls', command, pollId });
}
