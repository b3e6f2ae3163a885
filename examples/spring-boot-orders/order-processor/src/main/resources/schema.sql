create table if not exists products (
  name varchar(100) primary key,
  cents bigint not null
);

insert into products (name, cents)
  select * from (values ('coffee', 420), ('tea', 350), ('water', 100)) as first_products
  where not exists (select * from products);

create table if not exists orders (
  number bigint generated always as identity unique,
  id uuid primary key,
  customer varchar(100) not null,
  product varchar(100) not null,
  quantity integer not null check (quantity > 0),
  state varchar(10) not null,
  cents bigint,
  reason varchar(100)
);

-- The next offset to read in each partition of the topic `orders`.
create table if not exists progress (
  partition_id integer primary key,
  next_offset bigint not null
);
