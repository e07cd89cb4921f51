-- The struct library: packs values as C types.
local kv = ...
local sub, rep, find = string.sub, string.rep, string.find
local sizes = { b = 1, B = 1, h = 2, H = 2, l = 8, L = 8, T = 8, i = 4, I = 4, f = 4, d = 8, x = 1, c = 1, s = 0 }
local S = {}

-- Returns a function that reads the next field: its letter, its size, its byte order, and the padding before it at an offset.
local function fields(format, name)
  format = kv.string(format, 1, name)
  kv.spend(10 * #format)
  local at, order, alignment = 1, "<", 1
  return function(offset)
    while at <= #format do
      local letter, digits = sub(format, at, at), string.match(format, "^[iIc!](%d+)", at)
      local size = digits and (tonumber(digits) or math.huge) or sizes[letter]
      at = at + 1 + #(digits or "")
      if digits and size > 0x7fffffff then error("integral size overflow") end
      if letter == "<" or letter == ">" then
        order = letter
      elseif letter == "!" then
        alignment = size or 8
        if alignment == 0 or alignment & alignment - 1 ~= 0 then error("alignment " .. alignment .. " is not a power of 2") end
      elseif size then
        if letter ~= "c" and size > 32 then error("integral size " .. size .. " is larger than limit of 32") end
        local unit = (size == 0 or letter == "c") and 1 or math.min(size, alignment)
        return letter, size, order, (unit - (offset & unit - 1)) & unit - 1
      elseif letter ~= " " then
        kv.bad(1, name, "invalid format option '" .. letter .. "'")
      end
    end
  end
end

local function packed(letter, size, order, value, position)
  if letter == "c" or letter == "s" then
    value = kv.string(value, position, "pack")
    if #value < size then kv.bad(position + 1, "pack", "string too short") end
    return letter == "s" and value .. "\0" or size == 0 and value or sub(value, 1, size)
  end
  value = kv.number(value, position, "pack")
  if letter == "f" or letter == "d" then return string.pack(order .. letter, value) end
  local bytes = sub(string.pack("<i8", kv.integer(value >= 2 ^ 63 and value - 2 ^ 64 or value)) .. rep("\0", 24), 1, size)
  return order == ">" and string.reverse(bytes) or bytes
end

function S.pack(format, ...)
  local field, values, used, parts, length = fields(format, "pack"), { ... }, 0, {}, 0
  while true do
    local letter, size, order, padding = field(length)
    if not letter then return table.concat(parts) end
    if letter ~= "x" then used = used + 1 end
    parts[#parts + 1] = rep("\0", padding) .. (letter == "x" and "\0" or packed(letter, size, order, values[used], used + 1))
    length = length + #parts[#parts]
  end
end

local function unpacked(letter, order, bytes)
  if letter == "c" then return bytes end
  if letter == "s" then return sub(bytes, 1, -2) end
  if letter == "f" or letter == "d" then return (string.unpack(order .. letter, bytes)) end
  if bytes == "" then return 0.0 end
  local isSigned = find(letter, "%l")
  local value = string.unpack((isSigned and "<i" or "<I") .. math.min(#bytes, 8), order == ">" and string.reverse(bytes) or bytes)
  return not isSigned and value < 0 and (value >> 1 | value & 1) * 2.0 or value + 0.0
end

function S.unpack(format, data, from)
  local field, values = fields(format, "unpack"), {}
  data, from = kv.string(data, 2, "unpack"), kv.integer(from, 3, "unpack", 1)
  if from < 1 then kv.bad(3, "unpack", "offset must be 1 or greater") end
  while true do
    local letter, size, order, padding = field(from - 1)
    if not letter then break end
    from = from + padding
    if letter == "c" and size == 0 then size = kv.integer(kv.tonumber(table.remove(values)) or error("format 'c0' needs a previous size")) end
    if size < 0 or size > #data - from + 1 then kv.bad(2, "unpack", "data string too short") end
    if letter == "s" then size = (find(data, "\0", from, true) or error("unfinished string in data")) - from + 1 end
    if letter ~= "x" then values[#values + 1] = unpacked(letter, order, sub(data, from, from + size - 1)) end
    from = from + size
  end
  values[#values + 1] = from + 0.0
  return kv.globals.unpack(values)
end

function S.size(format)
  local field, length = fields(format, "size"), 0
  while true do
    local letter, size, _, padding = field(length)
    if not letter then return length + 0.0 end
    if letter == "s" or letter == "c" and size == 0 then kv.bad(1, "size", "option '" .. (letter == "s" and "s" or "c0") .. "' has no fixed size") end
    length = length + padding + size
  end
end

kv.globals.struct = kv.freeze(S)
