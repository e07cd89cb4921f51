using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace KvStore.Client.Tests;

/// <summary>The application types of <see cref="JsonValueSerializerSpec"/>.</summary>
internal static partial class StoredTypes
{
    internal sealed record Box<T>(T Content);

    internal record Animal(string Name);

    internal sealed record Dog(string Name, string Breed) : Animal(Name);

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square))]
    internal abstract record Shape;

    internal sealed record Circle(int Radius) : Shape;

    internal sealed record Square(int Side) : Shape;

    internal readonly record struct Amount
    {
        public Amount(int cents) => Cents = cents;

        public int Cents { get; }
    }

    internal sealed class Account
    {
        private int _deposits;

        private Account() => Owner = "";

        private Account(string owner) => Owner = owner;

        public string Owner { get; }

        public decimal Balance { get; private set; }

        public int Deposits => _deposits;

        public static Account Open(string owner) => new(owner);

        public Account Deposit(decimal amount)
        {
            Balance += amount;
            _deposits++;
            return this;
        }
    }

    internal sealed class Cart
    {
        private readonly List<string> _notes = [];
        private readonly HashSet<string> _tags = [];

        public List<string> Items { get; } = ["bag"];

        public Dictionary<string, int> Prices { get; } = new(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyList<string> Notes => _notes.AsReadOnly();

        public IReadOnlyCollection<string> Tags => _tags;

        public void Note(string text)
        {
            _notes.Add(text);
            _tags.Add(text);
        }
    }

    /// <summary>Has computed properties, a cache, a lock, an event and an ignored member, none of which is lost data.</summary>
    internal sealed class Temperature
    {
        private readonly object _gate = new();
        private List<int> _readings = [];
        private int _kelvin;
        private string? _text;

        public Temperature() => Changed += () => { };

        public event Action Changed;

        public int Celsius
        {
            get => _kelvin - 273;
            set
            {
                lock (_gate) _kelvin = value + 273;
                Changed();
            }
        }

        public List<int> Readings
        {
            get => _readings;
            set => _readings = [.. value];
        }

        public IEnumerable<int> Thaws => _readings.Where(reading => reading > 0);

        public string Text => _text ??= $"{Celsius} C";

        public object Key => Celsius;

        [JsonIgnore]
        public int Scratch { get; set; }
    }

    internal sealed class Tally
    {
        private int _count;

        public bool IsUsed => _count > 0;

        public void Add() => _count++;
    }

    internal sealed class Renamed(int given)
    {
        public int Kept { get; } = given;
    }

    internal sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    internal interface IPaged
    {
        int Total { get; }
    }

    internal sealed class CountedPage : List<int>, IPaged
    {
        public CountedPage() => Total = 0;

        public CountedPage(int total) => Total = total;

        public int Total { get; }
    }

    internal sealed class Results
    {
        private CountedPage _page = [];

        public int Found => _page.Total;

        public static Results Of(CountedPage page) => new() { _page = page };
    }

    internal sealed class Price(decimal amount)
    {
        public decimal Amount { get; } = amount * 1.2m;
    }

    internal sealed class Undo(Stack<int> steps)
    {
        public Stack<int> Steps { get; } = new(steps);
    }

    internal sealed class Player
    {
        public int Health { get; set => field = Math.Min(value, MaxHealth); }

        public int MaxHealth { get; set; } = 100;
    }

    internal sealed class Period
    {
        public int From { get; set => field = value <= To ? value : throw new ArgumentException("It ends earlier."); }

        public int To { get; set; }
    }

    internal sealed class Preferences
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsEnabled { get; set; } = true;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Role { get; set; } = "member";

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }
    }

    internal sealed class Scopes(IEnumerable<string> query, HashSet<string> set, Dictionary<string, int> keys)
    {
        public IEnumerable<string> Query { get; } = query.Select(Prefixed);

        public HashSet<string> Set { get; } = [.. set.Select(Prefixed)];

        public Dictionary<string, int> Keys { get; } = keys.ToDictionary(entry => Prefixed(entry.Key), entry => entry.Value);

        private static string Prefixed(string name) => $"app:{name}";
    }

    internal sealed class Ranking(bool isDescending)
    {
        public Ranking()
            : this(isDescending: false)
        {
        }

        public SortedSet<int> Scores { get; } = new(Comparer<int>.Create((a, b) => isDescending ? b - a : a - b));
    }

    internal sealed class Headers() : Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    internal sealed class Letter
    {
        private readonly Lazy<int> _length;
        private Lazy<string> _draft = new(() => "");

        public Letter() => _length = new Lazy<int>(() => Text.Length);

        public string Text { get; set; } = "";

        public int Measure() => _length.Value;

        public string ReadDraft() => _draft.Value;

        public void WriteDraft(string text) => _draft = new Lazy<string>(() => text);
    }

    /// <summary>All instances begin with the same collections, and replace them instead of changing them.</summary>
    internal class User
    {
        private static readonly List<string> UsualRoles = ["reader"];
        private static readonly HashSet<string> NoGroups = [];

        private List<string> _roles = UsualRoles;
        private HashSet<string> _groups = NoGroups;

        public IReadOnlyList<string> Roles => _roles.AsReadOnly();

        public IReadOnlyCollection<string> Groups => _groups;

        public void Grant(string name)
        {
            _roles = [.. _roles, name];
            _groups = [.. _groups, name];
        }
    }

    /// <summary>A setter assigns a shared list, and a wrapper of its own hides another.</summary>
    internal sealed class Member
    {
        private static readonly List<string> UsualRights = ["read"];

        private List<string> _rights = [];

        public string Plan
        {
            get;
            set
            {
                field = value;
                _rights = UsualRights;
            }
        } = "";

        public IReadOnlyList<string> Rights => _rights;

        public Collection<string> Wrapped { get; } = new(UsualRights);

        public void Grant(string right) => _rights = [.. _rights, right];
    }

    internal sealed class Basket
    {
        private Dictionary<string, int> _prices = new(StringComparer.OrdinalIgnoreCase);

        public Basket() => Items.CollectionChanged += (_, _) => Changes++;

        [JsonIgnore]
        public int Changes { get; private set; }

        public ObservableCollection<string> Items { get; } = [];

        public IReadOnlyDictionary<string, int> Prices => _prices;

        public void Offer(string item) => _prices = new(_prices, _prices.Comparer) { [item] = 1 };
    }

    internal sealed class FirstPage(int pages) : List<int>
    {
        public bool HasNext => pages > 1;
    }

    internal sealed class NamedUser(string name) : User
    {
        public string Name { get; } = name;
    }

    internal sealed class Ticket
    {
        private readonly List<string> _events = [];
        private List<string>? _notes;

        [JsonIgnore]
        public IReadOnlyList<string> Events => _events.AsReadOnly();

        [JsonIgnore]
        public int NoteCount => _notes?.Count ?? 0;

        public void Close() => _events.Add("closed");

        public void Note(string text) => (_notes ??= []).Add(text);
    }

    internal sealed class Meeting
    {
        private DateTimeOffset _start;

        public DateTime Utc
        {
            get => _start.UtcDateTime;
            set => _start = value;
        }

        public void MoveTo(DateTimeOffset start) => _start = start;
    }

    internal sealed class Link
    {
        public Link? Next { get; set; }
    }

    [JsonSerializable(typeof(Box<Cart>))]
    internal sealed partial class GeneratedContracts : JsonSerializerContext;
}
