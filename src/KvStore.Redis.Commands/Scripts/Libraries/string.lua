-- The string library of Lua 5.1. Patterns are matched by LuaPattern.cs, which counts its steps.
local kv = ...
local text, integer, spend, search = kv.string, kv.integer, kv.spend, kv.search
local type, sub, byte, find, format, concat = type, string.sub, string.byte, string.find, string.format, table.concat
local S = {}

for _, name in ipairs { "lower", "upper", "reverse" } do
  local change = string[name]
  S[name] = function(s)
    s = text(s, 1, name)
    spend(#s / 8)
    return change(s)
  end
end

function S.len(s) return #text(s, 1, "len") + 0.0 end

function S.sub(s, from, to) return sub(text(s, 1, "sub"), integer(from, 2, "sub"), integer(to, 3, "sub", -1)) end

function S.byte(s, from, to)
  s, from = text(s, 1, "byte"), integer(from, 2, "byte", 1)
  if to == nil then return byte(s, from) end
  s = sub(s, from, integer(to, 3, "byte"))
  if #s > 7997 then error("stack overflow (string slice too long)") end
  spend(#s)
  return byte(s, 1, -1)
end

function S.char(...)
  local codes = table.pack(...)
  for i = 1, codes.n do
    codes[i] = integer(codes[i], i, "char")
    if codes[i] < 0 or codes[i] > 255 then kv.bad(i, "char", "invalid value") end
  end
  return string.char(table.unpack(codes))
end

function S.rep(s, times)
  s, times = text(s, 1, "rep"), integer(times, 2, "rep")
  if s == "" or times <= 0 then return "" end
  spend(times / 2)
  return string.rep(s, times)
end

local quoted = { ['"'] = '\\"', ["\\"] = "\\\\", ["\n"] = "\\\n", ["\r"] = "\\r", ["\0"] = "\\000" }
local flagsOf = { d = "[#]", i = "[#]", u = "[#+ ]", o = "[+ ]", x = "[+ ]", X = "[+ ]", c = "[#+ 0]", s = "[#+ 0]" }

local function formatted(flags, size, letter, value, position)
  spend(40)
  local item = "%" .. (flagsOf[letter] and string.gsub(flags, flagsOf[letter], "") or flags) .. size .. letter
  if find(letter, "[eEfgG]") then return format(item, kv.number(value, position, "format")) end
  if find(letter, "[diuoxXc]") then return format(item, integer(value, position, "format")) end
  if letter ~= "q" and letter ~= "s" then error("invalid option '%" .. letter .. "' to 'format'") end
  value = text(value, position, "format")
  if letter == "s" and #value >= 100 and not find(size, ".", 1, true) then return value end
  spend(2 * #value)
  return letter == "q" and '"' .. string.gsub(value, '["\\\n\r\0]', quoted) .. '"' or format(item, string.match(value, "^[^\0]*"))
end

function S.format(pattern, ...)
  pattern = text(pattern, 1, "format")
  spend(2 * #pattern)
  local values, used = table.pack(...), 0
  return (string.gsub(pattern, "%%([-+ #0]*)(%d*%.?%d*)(.?)", function(flags, size, letter)
    if letter == "%" and flags == "" and size == "" then return "%" end
    used = used + 1
    if used > values.n then kv.bad(used + 1, "format", "no value") end
    if #flags > 5 then error("invalid format (repeated flags)") end
    if find(size, "%d%d%d") then error("invalid format (width or precision too long)") end
    return formatted(flags, size, letter, values[used], used + 1)
  end))
end

-- The kinds of kv.search, as in LuaPattern.cs. With LENIENT an unclosed capture is true, and gsub fails only if it is used.
local PATTERN, PLAIN, EITHER, LENIENT = 0, 1, 2, 3

local function closed(capture) return capture == true and error("unfinished capture") or capture end

local function checked(from, ...)
  if from == false then error((...)) end
  return from, ...
end

local function captures(s, from, to, ...)
  if not from then return nil end
  if ... then return ... end
  return sub(s, from, to)
end

local function start(s, at) return math.max(1, math.min(at < 0 and #s + at + 1 or at, #s + 1)) end

function S.find(s, pattern, at, plain)
  s = text(s, 1, "find")
  return checked(search(s, text(pattern, 2, "find"), start(s, integer(at, 3, "find", 1)), plain and PLAIN or EITHER))
end

function S.match(s, pattern, at)
  s = text(s, 1, "match")
  return captures(s, checked(search(s, text(pattern, 2, "match"), start(s, integer(at, 3, "match", 1)), PATTERN)))
end

function S.gmatch(s, pattern)
  s, pattern = text(s, 1, "gmatch"), text(pattern, 2, "gmatch")
  if sub(pattern, 1, 1) == "^" then pattern = "%" .. pattern end
  local at = 1
  local function passed(from, to, ...)
    if not from then return end
    at = math.max(from, to) + 1
    return captures(s, from, to, ...)
  end
  return function() return passed(checked(search(s, pattern, at, PATTERN))) end
end

local function replacement(with, s, from, to, ...)
  if not from then return nil end
  local value
  if type(with) == "table" then
    value = with[closed(captures(s, from, to, ...))]
  elseif type(with) == "function" then
    value = with(captures(s, from, to, ...))
  elseif spend(2 * #with) and find(with, "%", 1, true) then
    local found = { [0] = sub(s, from, to), captures(s, from, to, ...) }
    value = string.gsub(with, "%%(.?)", function(letter)
      if not tonumber(letter) then return letter == "" and "\0" or letter end
      return kv.text(closed(found[tonumber(letter)])) or error("invalid capture index")
    end)
  else
    return from, to, with
  end
  value = kv.text(value) or sub(s, from, to)
  if type(value) ~= "string" then error("invalid replacement value (a " .. type(value) .. ")") end
  return from, to, value
end

function S.gsub(s, pattern, with, most)
  s, pattern, with = text(s, 1, "gsub"), text(pattern, 2, "gsub"), kv.text(with)
  most = integer(most, 4, "gsub", #s + 1)
  if type(with) ~= "string" and type(with) ~= "table" and type(with) ~= "function" then kv.bad(3, "gsub", "string/function/table expected") end
  if sub(pattern, 1, 1) == "^" then most = math.min(most, 1) end
  local parts, count, at, kept = {}, 0, 1, 1
  while count < most do
    local from, to, value = replacement(with, s, checked(search(s, pattern, at, type(with) == "function" and PATTERN or LENIENT)))
    if not from then break end
    parts[2 * count + 1] = sub(s, kept, from - 1)
    parts[2 * count + 2] = value
    count, kept, at = count + 1, to + 1, (to < from and from or to) + 1
  end
  return concat(parts) .. sub(s, kept), count + 0.0
end

S.gfind = S.gmatch
kv.globals.string = kv.freeze(S)

local meta = getmetatable("")
meta.__index, meta.__metatable = S, kv.freeze { __index = kv.globals.string }

-- Arithmetic coerces strings to floats.
for _, event in ipairs { "__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm" } do
  local calculate = meta[event]
  meta[event] = function(a, b)
    local x, y = kv.tonumber(a), kv.tonumber(b)
    if x and y then return calculate(x, y) end
    local other = type(b) == "table" and debug.getmetatable(b)
    if other and rawget(other, event) then return other[event](a, b) end
    error("attempt to perform arithmetic on a " .. (x and type(b) or type(a)) .. " value")
  end
end
