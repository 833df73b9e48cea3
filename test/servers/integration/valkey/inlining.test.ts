/** Inlining and simplifying keep the meaning of Lua: each program gives the same result with and without them. */

import { expect, it } from "vitest";
import { linkScript } from "../../../../src/storage/valkey/call/link-script.ts";
import * as pass from "../../../../tools/lua/inline.mjs";
import { ownServer } from "../connection/everyday-use.ts";

type Definitions = Record<string, string>;
const { inlined } = pass as { inlined: (definitions: Definitions, entries: string[]) => Definitions };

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
  "a value that a later store or call outdates": {
    main: "()local a={1}local b=a[1]a[1]=2 local c=#a `note(a,5)local d=`note(a,6)return{b,c,#a,d}end",
  },
  "a copy of a variable that changes": {
    main: "()local a={}local b=1 for c=1,3 do local d=b local e=b+1 b=b+1 a[e+1]=d a[1]=0 a[2]=0 end return a end",
  },
  "a call whose result only one branch needs": {
    main: "()local a={}local b=`note(a,1)local c=`note(a,2)local d=#a>5 and c if #a>5 then a[1]=b end return{a,d}end",
  },
  "a call with several results": { main: '()local a=string.find("abc","bc")return{0,a}end' },
  "an object that is only indexed, and one that is shared": {
    main: "()local a={x=1,y=2}local b={x=3,y=4}local c={b}for d=1,3 do a.x=a.x+a.y b.x=b.x+1 end return{a.x,c[1].x}end",
  },
  "a variable that the next iteration reads": {
    main: "()local a={}local b=#a+7 for c=1,3 do a[#a+1]=b local d=c*c a[#a+1]=d+d end return a end",
  },
  "a copy that a break skips": {
    main: "()local a=0 for b=1,3 do local c=b*2 c=c+1 if b==2 then break end a=c end return a end",
  },
  "a result that selects a branch": {
    main: '()local a={}for b=1,4 do local c=`kind(a,b)if c~=""then a[#a+1]=c end end return a end',
    kind: '(a,b)if b==1 then return"one"end if b>2 then `note(a,b)if b==3 then return""end end return b..""end',
  },
  "a flag in a loop that runs again": {
    main: "()local a={}for b=1,4 do local c=`has(b)a[b]=c and 1 or 0 end return a end",
    has: "(a)for b=1,3,2 do if a==b then return true end end return false end",
  },
  "comparisons with false": {
    main: '()local a={}for b,c in ipairs({false,0,""})do a[b]=`compare(c,b)end return a end',
    compare: '(a,b)return{a==false,a~=false,a==false and"x"or a,not(a==false or b>2)}end',
  },
  "a loop that counts from 0, and a position in text": {
    main: '()local a={"ab","b","c"}local b={}local c=#a for d=0,c-1 do b[d+1]=`place(a[d+1])end return b end',
    place: "(a)return{`index(a)==0,`index(a)<0,`index(a)>=0}end",
    index: '(a)return(string.find(a,"b",nil,true)or 0)-1 end',
  },
  "a loop over a call's result": {
    main: "()local a={}for b,c in ipairs(`pair(a))do `note(a,c)end for b=`note(a,1),`note(a,2)do a[#a+1]=0 end return a end",
    pair: "(a)return{`note(a,3),`note(a,4)}end",
  },
  "a copy of a result that branches compute": {
    main: "()local a={}local b if #a>0 then b=a[1]else b=false end local c=b a[1]=2 `note(a,1)return{c or 0,c or 1,a}end",
  },
  "a spread list": {
    main: "()local a={}local b={`note(a,7),`note(a,2)}`note(a,1)return{math.max(3,unpack(b)),math.max(3,unpack({})),a}end",
  },
  "a spread of an empty list that has room reserved": {
    main: "()local a={nil,nil}local b={nil,nil}b[1]=5 return{math.max(1,unpack(a)),math.max(2,unpack(a)),math.max(3,unpack(b)),math.max(4,unpack({nil,nil}))}end",
  },
  recursion: { main: "()return `sum(4)end", sum: "(a)if a==0 then return 0 end return a+`sum(a-1)end" },
};

it("returns the same results", { tags: "slow" }, async () => {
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

it("inlines a function tagged @inline everywhere, with only the branch that each call takes", {
  tags: "slow",
}, async () => {
  const move = `(a,b,c)if b.kind=="rare"then \`rare(a)elseif b.kind=="usual"then a[#a+1]=math.max(b.at,unpack(c))end ${"a[#a+1]=#a ".repeat(30)}end`;
  const definitions = {
    main: "()local a={}`move(a,`usual(1),{5,#a})`move(a,`usual(9),{})return a end",
    usual: '(a)return{kind="usual",at=a}end',
    move,
    rare: '(a)a[#a+1]="rare"end',
  };
  const tagged = inlined({ ...definitions, usual: `!${definitions.usual}`, move: `!${move}` }, ["main"]);
  expect(Object.keys(inlined(definitions, ["main"]))).toContain("move");
  expect(Object.keys(tagged)).toEqual(["main"]);
  expect(tagged["main"]).not.toMatch(/rare|usual|unpack/);
  const server = await ownServer();
  const run = (linked: Record<string, string>) => server.command("EVAL", linkScript("X", "main", linked), "0");
  expect(await run(tagged)).toEqual(await run(definitions));
});
