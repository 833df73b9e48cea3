/**
 * Puts off the error of a step's invalid option until the journal shows whether that step is new.
 *
 * Options are computed again in every replay, and one such as the time left until a fixed moment can turn invalid. If
 * that threw, a step which has long ended would stop its workflow, and keep the replay from declaring the undos.
 */

import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";

/**
 * Returns the request that `build` makes of the options. If it throws, the request is made of the valid ones, and has
 * the error: a new step throws it, one in progress waits for a deploy, and one that has ended ignores it.
 *
 * @throws whatever `build` throws without any option.
 */
export function withoutInvalid<Options extends object, Request extends object>(
  options: Options,
  build: (options: Partial<Options>) => Request,
): Request {
  try {
    return build(options);
  } catch (invalid) {
    const isValid = ([name, value]: [string, unknown]): boolean =>
      unlessThrown(() => build({ [name]: value } as Partial<Options>)) !== undefined;
    const valid = Object.fromEntries(Object.entries(options ?? {}).filter(isValid)) as Partial<Options>;
    const message = invalid instanceof Error ? invalid.message : causeText(invalid);
    const refusal = new EchoMQError("invalid_option", message, { details: { needsDeploy: true } });
    return { ...build(valid), invalid, refusal };
  }
}
