/** Inlining keeps the meaning of Lua: each program gives the same result on a server with and without it. */

import { expect, it } from "vitest";
import { linkScript } from "../../../src/storage/valkey/call/link-script.ts";
import { inlined } from "../../../tools/lua/inline.mjs";
import { ownServer } from "../connection/everyday-use.ts";

/** `note` appends to a list and returns its value, which shows the order of evaluation. */
const NOTE = "(a,b)if b==0 then return false end a[#a+1]=b return b end";

const PROGRAMS: Record<string, Record<string, string>> = {
  "operands in order": { main: "()local a={}local b={#a,`note(a,1)+`note(a,2),#a}return{a,b}end" },
  "short circuits": { main: "()local a={}local b=`note(a,0)and `note(a,1)or `note(a,2)or `note(a,3)return{a,b}end" },
  "a later branch's test": {
    main: "()local a={}if `note(a,1)then a[9]=1 elseif `note(a,2)then a[8]=1 end return a end",
  },
  "a loop's test": { main: "()local a={}local b=3 while `note(a,b)do b=b-1 end return a end" },
  "the target of an assignment": { main: "()local a={}a[#a+1]=`note(a,1)+1 return a end" },
  "a return from nested loops": {
    main: "()local a={}for b=1,3 do a[b]=`find(b*2)end return a end",
    find: "(a)for b=1,2 do for c=1,3 do if c==3 then break end if b*c==a then return b*10+c end end end return-1 end",
  },
  "a changed parameter": { main: "()local a=1 local b=`next(a)return{a,b}end", next: "(a)a=a+1 return a end" },
  "an early return without a value": {
    main: "()local a={}for b=1,3 do `skip(a,b)a[#a+1]=0 end return a end",
    skip: "(a,b)if b==2 then return end `note(a,b)end",
  },
  "constant arguments": {
    main: '()return{`key("a",true),`key("b",false),10-`less(4,3),math.min(2,1)}end',
    key: '(a,b)return b and"x"..a..":"or a end',
    less: "(a,b)return a-b end",
  },
  "objects that share field names": {
    main: "()local a={}local b={x=1,y=2}local c={z=`note(a,3),y=`note(a,4)}b.y=b.y+c.y return{a,b.x,b.y,c.z}end",
  },
  "a compound assignment to a nested field": {
    main: '()local a={x={y=1,z=2}}local b,c=a.x,"z"b[c]=b[c]+1 return a.x.z end',
  },
  recursion: { main: "()return `sum(4)end", sum: "(a)if a==0 then return 0 end return a+`sum(a-1)end" },
};

it("returns the same results", async () => {
  const server = await ownServer();
  for (const [name, program] of Object.entries(PROGRAMS)) {
    const definitions = { note: NOTE, ...program };
    const run = (linked: Record<string, string>) => server.command("EVAL", linkScript("X", "main", linked), "0");
    expect(await run(inlined(definitions, ["main"])), name).toEqual(await run(definitions));
  }
});

it("leaves no call of a short function or of one with a single caller", () => {
  for (const name of ["operands in order", "a return from nested loops", "constant arguments"]) {
    expect(Object.keys(inlined({ note: NOTE, ...PROGRAMS[name] }, ["main"]))).toEqual(["main"]);
  }
});
