-- The Lua BitOp library: 32-bit operations with signed results.
local kv = ...
local B = {}

-- Adding 2^52 + 2^51 rounds to an integer and leaves it in the low bits of the float.
local function bits(value, position, name) return (string.unpack("<I4", string.pack("<d", kv.number(value, position, name) + 0x1.8p52))) end

local function signed(x) return ((x & 0xffffffff) ~ 0x80000000) - 0x1p31 end

function B.tobit(x) return signed(bits(x, 1, "tobit")) end
function B.bnot(x) return signed(~bits(x, 1, "bnot")) end
function B.bswap(x) return signed((string.unpack(">I4", string.pack("<I4", bits(x, 1, "bswap"))))) end

for name, join in pairs { band = function(x, y) return x & y end, bor = function(x, y) return x | y end, bxor = function(x, y) return x ~ y end } do
  B[name] = function(...)
    local all = { ... }
    local result = bits(all[1], 1, name)
    for i = select("#", ...), 2, -1 do result = join(result, bits(all[i], i, name)) end
    return signed(result)
  end
end

for name, move in pairs {
  lshift = function(x, by) return x << by end,
  rshift = function(x, by) return x >> by end,
  arshift = function(x, by) return signed(x) >> by end,
  rol = function(x, by) return x << by | x >> 32 - by end,
  ror = function(x, by) return x >> by | x << 32 - by end,
} do
  B[name] = function(x, by) return signed(move(bits(x, 1, name), bits(by, 2, name) & 31)) end
end

function B.tohex(x, digits)
  x, digits = bits(x, 1, "tohex"), digits == nil and 8 or signed(bits(digits, 2, "tohex"))
  return string.sub(string.format(digits < 0 and "%08X" or "%08x", x), 9 - math.min(8, math.abs(digits)))
end

kv.globals.bit = kv.freeze(B)
