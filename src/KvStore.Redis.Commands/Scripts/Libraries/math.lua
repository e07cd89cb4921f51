-- The math library of Lua 5.1, where every number is a float.
local kv = ...
local number, exp = kv.number, math.exp
local M = { pi = math.pi, huge = math.huge }

local function ldexp(x, power) return x * 2.0 ^ (power // 2) * 2.0 ^ (power - power // 2) end

local ofOne = {
  floor = function(x) return x // 1 end,
  ceil = function(x) return -(-x // 1) end,
  log10 = function(x) return math.log(x, 10) end,
  sinh = function(x) return math.abs(x) < 1e-5 and x or (exp(x) - exp(-x)) / 2 end,
  cosh = function(x) return (exp(x) + exp(-x)) / 2 end,
  tanh = function(x) return math.abs(x) < 1e-5 and x or 1 - 2 / (exp(2 * x) + 1) end,
  modf = function(x) return x < 0 and -(-x // 1) or x // 1, math.abs(x) == math.huge and 1 / x or math.fmod(x, 1.0) end,
  frexp = function(x)
    if x == 0 or x - x ~= 0 then return x, 0.0 end
    local power = math.log(math.abs(x), 2) // 1
    if math.abs(ldexp(x, -power)) >= 1 then power = power + 1 end
    return ldexp(x, -power), power
  end,
}
for name in string.gmatch("abs acos asin atan cos deg exp log rad sin sqrt tan", "%a+") do ofOne[name] = math[name] end
for name, f in pairs(ofOne) do M[name] = function(x) return f(number(x, 1, name)) end end

for name, f in pairs { atan2 = math.atan, fmod = math.fmod, mod = math.fmod, ldexp = ldexp, pow = function(x, y) return x ^ y end } do
  M[name] = function(x, y) return f(number(x, 1, name), number(y, 2, name)) end
end

for name, choose in pairs { min = math.min, max = math.max } do
  M[name] = function(...)
    local all = { ... }
    local best = number(all[1], 1, name)
    for i = 2, select("#", ...) do best = choose(best, number(all[i], i, name)) end
    return best
  end
end

-- POSIX's rand48, as in Redis: a script that sets a seed gets the same numbers in both.
function M.randomseed(seed) kv.run.seed = (kv.integer(seed, 1, "randomseed") & 0xffffffff) << 16 | 0x330e end

function M.random(...)
  kv.run.seed = (kv.run.seed * 0x5deece66d + 11) & 0xffffffffffff
  local fraction, count, low, high = (kv.run.seed >> 17) % 0x7fffffff / 0x7fffffff, select("#", ...), ...
  if count == 0 then return fraction end
  if count > 2 then error("wrong number of arguments") end
  if count == 1 then low, high = 1, low end
  low, high = kv.integer(low, 1, "random"), kv.integer(high, count, "random")
  if low > high then kv.bad(count, "random", "interval is empty") end
  return fraction * (high - low + 1) // 1 + low
end

kv.globals.math = kv.freeze(M)
