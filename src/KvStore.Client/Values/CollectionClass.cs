using System.Collections;
using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace KvStore.Client.Values;

/// <summary>What the type of a collection has beside its items, which are all that JSON stores of it. Immutable.</summary>
internal sealed class CollectionClass
{
    private static readonly ConcurrentDictionary<Type, CollectionClass> ByType = [];

    /// <summary>A member that a collection of another class would not have, or null.</summary>
    private readonly MemberInfo? _added;

    private CollectionClass(Type type)
    {
        var interfaces = Array.FindAll(type.GetInterfaces(), TypeNames.IsOfFramework);
        var own = HiddenState.MembersOf(type).Where(member => IsOwn(member) && !HiddenState.IsIgnored(member)).ToList();
        Fields = [.. HiddenState.DataFieldsOf(type, stored: []).Where(IsOwn)];
        _added = own.OfType<PropertyInfo>().FirstOrDefault(
            property => ReturnsField(property) && !Array.Exists(interfaces, one => one.GetProperty(property.Name) is not null));

        // If a base class holds the items, every further field is data beside them.
        var basis = FrameworkBaseOf(type);
        if (typeof(IEnumerable).IsAssignableFrom(basis)) _added ??= Fields.FirstOrDefault();
        OwnsItems = basis.Namespace is "System.Collections.Generic" or "System.Collections.Concurrent"
            || (basis.IsGenericType && basis.GetGenericTypeDefinition() == typeof(ObservableCollection<>));
        Settable = own.Find(IsSettable) is { } settable ? BesideItems(settable) : null;
        IsSet = Implements(typeof(ISet<>));
        IsCounted = typeof(ICollection).IsAssignableFrom(type) || Implements(typeof(ICollection<>))
            || Implements(typeof(IReadOnlyCollection<>));

        bool Implements(Type generic) =>
            Array.Exists(interfaces, one => one.IsGenericType && one.GetGenericTypeDefinition() == generic);
    }

    /// <summary>The fields that the application's classes add, which a constructor may restore.</summary>
    public FieldInfo[] Fields { get; }

    /// <summary>A public field or settable property, which no value of the type can keep; null if it has none.</summary>
    public Loss? Settable { get; }

    /// <summary>Whether it cannot be a wrapper of another collection, as a <see cref="Collection{T}"/> can.</summary>
    public bool OwnsItems { get; }

    public bool IsSet { get; }

    /// <summary>Whether it holds its items, unlike a query that computes them.</summary>
    public bool IsCounted { get; }

    public static CollectionClass Of(Type type) => ByType.GetOrAdd(type, static type => new CollectionClass(type));

    /// <summary>Returns a member of a collection of this type that its copy lacks, or null.</summary>
    public Loss? FindLost(object collection, object copy)
    {
        if (Settable is not null) return Settable;
        var lost = copy.GetType() == collection.GetType()
            ? HiddenState.FindUnequal(Fields, collection, copy)
            : _added;
        return lost is null ? null : BesideItems(lost);
    }

    private static Loss BesideItems(MemberInfo member) => new(
        TypeNames.Of(member), "belongs to a collection, of which only the items are stored",
        "Make the collection a property of a class");

    private static Type FrameworkBaseOf(Type type) =>
        TypeNames.IsOfFramework(type) || type.BaseType is null ? type : FrameworkBaseOf(type.BaseType);

    private static bool IsOwn(MemberInfo member)
    {
        var owner = member.DeclaringType!;
        var isIterator = owner.IsDefined(typeof(CompilerGeneratedAttribute));
        return !TypeNames.IsOfFramework(owner) && !isIterator;
    }

    private static bool IsSettable(MemberInfo member) =>
        member is FieldInfo { IsPublic: true } || (member is PropertyInfo { CanWrite: true } property && ReturnsField(property));

    private static bool ReturnsField(PropertyInfo property) =>
        property.GetMethod is { IsPublic: true } && GetterField.Of(property) is { IsReturned: true };
}
